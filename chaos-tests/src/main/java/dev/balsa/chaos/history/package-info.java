/**
 * Reads and writes histories of requests, responses and faults as JSON lines that any harness can produce. See
 * docs/reference/history-format.md.
 */
@NullMarked
package dev.balsa.chaos.history;

import org.jspecify.annotations.NullMarked;
