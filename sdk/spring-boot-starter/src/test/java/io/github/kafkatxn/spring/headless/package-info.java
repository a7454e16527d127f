/** Services without a web server, each in a JVM of its own. */
@NullMarked
package io.github.kafkatxn.spring.headless;

import org.jspecify.annotations.NullMarked;
