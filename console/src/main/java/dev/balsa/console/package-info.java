/**
 * The web console: static pages, and a JSON front end of {@code dev.balsa.broker.api} that {@code Routes} lists. The
 * console keeps no cluster state, so every response comes from the application layer, under the request's own context.
 */
@NullMarked
package dev.balsa.console;

import org.jspecify.annotations.NullMarked;
