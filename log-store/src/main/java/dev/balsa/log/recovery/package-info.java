/** Rebuilds the logs of a data directory at startup, from checkpointed segments and the journal. */
@NullMarked
package dev.balsa.log.recovery;

import org.jspecify.annotations.NullMarked;
