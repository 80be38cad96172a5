/** The write path: group commit to the journal, then batched writes of committed entries to segments. */
@NullMarked
package dev.balsa.log.write;

import org.jspecify.annotations.NullMarked;
