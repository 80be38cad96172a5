/**
 * The record batch format used on the wire and on disk, identical to Kafka's RecordBatch v2.
 *
 * <p>{@link dev.balsa.common.record.RecordBatchBuilder} writes batches and {@link dev.balsa.common.record.RecordBatch}
 * reads them without copying. {@code docs/reference/record-batch.md} specifies the layout.
 *
 * <p>Depends only on the JDK, with no I/O or clock; codecs plug in through {@link
 * dev.balsa.common.record.PayloadCompressor} and {@link dev.balsa.common.record.PayloadDecompressor}. Every length and
 * count is checked against the available bytes before use.
 */
@NullMarked
package dev.balsa.common.record;

import org.jspecify.annotations.NullMarked;
