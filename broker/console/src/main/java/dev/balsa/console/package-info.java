/** The web console: static pages that call the broker's public HTTP API. */
@NullMarked
package dev.balsa.console;

import org.jspecify.annotations.NullMarked;
