/** The two commit threads: they send outputs, commit, replace producers, and settle commits in doubt. */
@NullMarked
package io.github.kafkatxn.processor.internal.commit;

import org.jspecify.annotations.NullMarked;
