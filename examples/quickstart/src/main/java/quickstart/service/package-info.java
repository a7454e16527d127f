/** A complete service with a processor. It needs no class of the package {@code quickstart}. */
@NullMarked
package quickstart.service;

import org.jspecify.annotations.NullMarked;
