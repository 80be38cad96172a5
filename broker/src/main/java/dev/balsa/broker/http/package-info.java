/** The HTTP listener: health probes, metrics, and the routes that other modules add through {@link HttpExtension}. */
@NullMarked
package dev.balsa.broker.http;

import org.jspecify.annotations.NullMarked;
