/** {@code balsa log}: offline inspection of data directories. All files are opened read-only. */
@NullMarked
package dev.balsa.cli.log;

import org.jspecify.annotations.NullMarked;
