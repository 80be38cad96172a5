/** The HTTP listener: the API, health probes, metrics, and the routes of each {@link HttpExtension}. */
@NullMarked
package dev.balsa.broker.http;

import org.jspecify.annotations.NullMarked;
