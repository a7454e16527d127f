/** The promises of {@code TransactionalLoop}, for consumer groups and share groups. */
package io.github.kafkatxn.contract.loop;
