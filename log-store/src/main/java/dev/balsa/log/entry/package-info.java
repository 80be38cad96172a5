/** The entry encoding: header, checksums and the fields needed for index and offset lookups. Does no I/O. */
@NullMarked
package dev.balsa.log.entry;

import org.jspecify.annotations.NullMarked;
