/** Renders check results as results.json and a self-contained HTML page. */
@NullMarked
package dev.balsa.chaos.report;

import org.jspecify.annotations.NullMarked;
