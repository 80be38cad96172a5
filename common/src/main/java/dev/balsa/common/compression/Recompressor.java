package dev.balsa.common.compression;

import dev.balsa.common.record.BatchStamp;
import dev.balsa.common.record.CompressionType;
import dev.balsa.common.record.InvalidBatchException;
import dev.balsa.common.record.PayloadStream;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.common.record.RecordReader;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import org.xerial.snappy.SnappyError;

/** Changes the codec of batches. All other fields of the batch header stay the same. Thread-safe. */
public record Recompressor(CompressionType codec, CompressionLevels levels) {
    /** @param batch null if {@code sizeBytes} exceeds the limit */
    public record Result(@Nullable RecordBatch batch, int sizeBytes) {}

    /**
     * Streams the records from one codec to the other.
     *
     * @param renamesOrigin whether to copy the records with {@link RecordReader#copyWithClientOrigin}
     * @param recordBytes the approximate size of the decompressed records
     * @param maxBytes limits the new batch, and the memory for it
     * @param window a buffer of any size
     */
    public Result recompress(RecordBatch batch, boolean renamesOrigin, int recordBytes, int maxBytes, byte[] window)
            throws InvalidBatchException {
        Output output = new Output(batch, maxBytes);
        try (PayloadStream in =
                        Decompressor.open(batch.compressionType(), batch.payload(), RecordBatch.MAX_PAYLOAD_BYTES);
                OutputStream out = Compressors.open(codec, levels, recordBytes, output)) {
            if (renamesOrigin) {
                copyRecords(batch.records(in, window), out);
            } else {
                for (int read = in.read(window, 0, window.length);
                        read >= 0;
                        read = in.read(window, 0, window.length)) {
                    out.write(window, 0, read);
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot compress with " + codec.optionName(), e);
        } catch (LinkageError | SnappyError e) {
            throw Decompressor.unavailable(codec, e);
        }
        if (output.sizeBytes > maxBytes) {
            return new Result(null, output.sizeBytes);
        }
        ByteBuffer bytes = ByteBuffer.wrap(output.bytes, 0, output.sizeBytes);
        BatchStamp.compression(bytes, codec);
        return new Result(RecordBatch.of(bytes), output.sizeBytes);
    }

    private static void copyRecords(RecordReader reader, OutputStream out) throws InvalidBatchException, IOException {
        while (reader.hasNext()) {
            reader.copyWithClientOrigin(out);
        }
    }

    /** Starts with the header of a batch, and only counts the bytes beyond its limit. */
    private static final class Output extends OutputStream {
        private final int maxBytes;
        private byte[] bytes = new byte[RecordBatch.HEADER_BYTES];
        private int sizeBytes = RecordBatch.HEADER_BYTES;

        Output(RecordBatch batch, int maxBytes) {
            this.maxBytes = maxBytes;
            batch.bytes().get(bytes);
        }

        @Override
        public void write(int oneByte) {
            write(new byte[] {(byte) oneByte}, 0, 1);
        }

        @Override
        public void write(byte[] source, int start, int lengthBytes) {
            int endBytes = sizeBytes + lengthBytes;
            if (endBytes <= maxBytes) {
                if (endBytes > bytes.length) {
                    bytes = Arrays.copyOf(bytes, Math.min(maxBytes, endBytes + endBytes / 2));
                }
                System.arraycopy(source, start, bytes, sizeBytes, lengthBytes);
            }
            sizeBytes = endBytes;
        }
    }
}
