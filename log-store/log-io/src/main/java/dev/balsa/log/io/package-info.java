/** The file system abstraction. No other log store package may open a file. */
@NullMarked
package dev.balsa.log.io;

import org.jspecify.annotations.NullMarked;
