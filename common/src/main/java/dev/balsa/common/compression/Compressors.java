package dev.balsa.common.compression;

import com.github.luben.zstd.RecyclingBufferPool;
import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdCompressCtx;
import com.github.luben.zstd.ZstdOutputStreamNoFinalizer;
import dev.balsa.common.record.CompressionType;
import dev.balsa.common.record.PayloadCompressor;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Optional;
import java.util.zip.Deflater;
import java.util.zip.GZIPOutputStream;
import net.jpountz.lz4.LZ4Compressor;
import net.jpountz.lz4.LZ4Factory;
import net.jpountz.lz4.LZ4FrameOutputStream;
import net.jpountz.lz4.LZ4FrameOutputStream.BLOCKSIZE;
import net.jpountz.lz4.LZ4FrameOutputStream.FLG;
import net.jpountz.xxhash.XXHashFactory;
import org.xerial.snappy.SnappyOutputStream;

/** Creates the compressor for a codec. */
public final class Compressors {
    /** Selects the fast LZ4 compressor, as in Kafka. */
    private static final int LZ4_FAST_LEVEL = 9;

    private static final int LZ4_UNKNOWN_SIZE = -1;

    private static final int ZSTD_MIN_LOG = 10;
    private static final int ZSTD_MAX_LOG = 22;

    private Compressors() {}

    /** Returns a stateless, thread-safe compressor; empty for {@link CompressionType#NONE}. */
    public static Optional<PayloadCompressor> of(CompressionType type, CompressionLevels levels) {
        return switch (type) {
            case NONE -> Optional.empty();
            case GZIP, SNAPPY, LZ4 -> Optional.of(new StreamCompressor(type, levels));
            case ZSTD -> Optional.of(new ZstdCompressor(levels.zstd()));
        };
    }

    /** Opens a stream that compresses about {@code expectedBytes}. The caller must close it. */
    static OutputStream open(CompressionType type, CompressionLevels levels, int expectedBytes, OutputStream out)
            throws IOException {
        return switch (type) {
            case NONE -> out;
            case GZIP -> new LevelledGzip(out, levels.gzip());
            case SNAPPY -> new SnappyOutputStream(out);
            case LZ4 -> lz4(out, levels.lz4());
            case ZSTD -> zstd(out, levels.zstd(), expectedBytes);
        };
    }

    /** Fits the tables to the input. For a stream of unknown size, the high levels take hundreds of MiB. */
    private static OutputStream zstd(OutputStream out, int level, int expectedBytes) throws IOException {
        int log = Math.min(
                ZSTD_MAX_LOG, Math.max(ZSTD_MIN_LOG, Integer.SIZE - Integer.numberOfLeadingZeros(expectedBytes)));
        var stream = new ZstdOutputStreamNoFinalizer(out, RecyclingBufferPool.INSTANCE, level).setWindowLog(log);
        return level > CompressionLevels.DEFAULT.zstd() ? stream.setHashLog(log).setChainLog(log) : stream;
    }

    private static OutputStream lz4(OutputStream out, int level) throws IOException {
        LZ4Factory factory = LZ4Factory.fastestInstance();
        LZ4Compressor compressor = level == LZ4_FAST_LEVEL ? factory.fastCompressor() : factory.highCompressor(level);
        return new LZ4FrameOutputStream(
                out,
                BLOCKSIZE.SIZE_64KB,
                LZ4_UNKNOWN_SIZE,
                compressor,
                XXHashFactory.fastestInstance().hash32(),
                FLG.Bits.BLOCK_INDEPENDENCE);
    }

    private record StreamCompressor(CompressionType type, CompressionLevels levels) implements PayloadCompressor {
        @Override
        public void compress(byte[] bytes, int start, int lengthBytes, OutputStream out) throws IOException {
            try (OutputStream compressing = open(type, levels, lengthBytes, out)) {
                compressing.write(bytes, start, lengthBytes);
            }
        }
    }

    private static final class LevelledGzip extends GZIPOutputStream {
        LevelledGzip(OutputStream out, int level) throws IOException {
            super(out, 8192);
            def.setLevel(level < 0 ? Deflater.DEFAULT_COMPRESSION : level);
        }
    }

    /** Writes a single frame that includes the content size, so that readers can size their buffer. */
    private static final class ZstdCompressor implements PayloadCompressor {
        private final int level;

        ZstdCompressor(int level) {
            this.level = level;
        }

        @Override
        public CompressionType type() {
            return CompressionType.ZSTD;
        }

        @Override
        public void compress(byte[] bytes, int start, int lengthBytes, OutputStream out) throws IOException {
            byte[] compressed = new byte[Math.toIntExact(Zstd.compressBound(lengthBytes))];
            int compressedBytes;
            // Not cached: a context holds hundreds of KiB of native memory, and compressors are never closed.
            try (ZstdCompressCtx context = new ZstdCompressCtx()) {
                context.setLevel(level);
                compressedBytes =
                        context.compressByteArray(compressed, 0, compressed.length, bytes, start, lengthBytes);
            }
            out.write(compressed, 0, compressedBytes);
        }
    }
}
