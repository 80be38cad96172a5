/** Releases disk space: checkpoints free journal files, and group removal deletes dropped replicas. */
@NullMarked
package dev.balsa.log.checkpoint;

import org.jspecify.annotations.NullMarked;
