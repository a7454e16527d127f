/** The SDK continues wherever the plain clients of Kafka do, when an address, a broker or a class loader changes. */
package io.github.kafkatxn.contract.connection;
