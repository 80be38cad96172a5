/**
 * {@code balsa perf}: throughput and latency benchmarks.
 *
 * <p>Latency is measured from a record's scheduled send time rather than its actual one, which avoids coordinated
 * omission. The loads use only {@link dev.balsa.cli.perf.RecordSink} and {@link dev.balsa.cli.perf.RecordSource}, so
 * the same code can measure other systems.
 */
@NullMarked
package dev.balsa.cli.perf;

import org.jspecify.annotations.NullMarked;
