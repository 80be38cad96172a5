/** Verifies segment checksums in the background. */
@NullMarked
package dev.balsa.log.scrub;

import org.jspecify.annotations.NullMarked;
