/** MySQL and MariaDB in a child process, for tests. */
@NullMarked
package io.github.kafkatxn.mysql;

import org.jspecify.annotations.NullMarked;
