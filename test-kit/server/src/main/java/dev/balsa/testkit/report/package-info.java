/** Presents the results of {@code balsa test} as a table, an HTML page and JUnit XML. */
@NullMarked
package dev.balsa.testkit.report;

import org.jspecify.annotations.NullMarked;
