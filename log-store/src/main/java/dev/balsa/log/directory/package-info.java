/** The layout of a data directory, its groups' meta files and its disk space reserve. */
@NullMarked
package dev.balsa.log.directory;

import org.jspecify.annotations.NullMarked;
