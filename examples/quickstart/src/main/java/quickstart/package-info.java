/** Four exactly-once applications to copy. */
@NullMarked
package quickstart;

import org.jspecify.annotations.NullMarked;
