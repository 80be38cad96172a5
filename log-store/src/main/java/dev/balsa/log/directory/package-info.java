/** Data directories: layout, identity, locking, formatting and the disk space reserve. */
@NullMarked
package dev.balsa.log.directory;

import org.jspecify.annotations.NullMarked;
