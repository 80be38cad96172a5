/**
 * Metrics and stall detection. Everything here reads state that its owner has published, so neither a scrape nor a
 * health probe waits for an event loop or a disk.
 */
@NullMarked
package dev.balsa.broker.http.metrics;

import org.jspecify.annotations.NullMarked;
