/** Decides when segments roll and expire. Does no I/O. */
@NullMarked
package dev.balsa.log.retention;

import org.jspecify.annotations.NullMarked;
