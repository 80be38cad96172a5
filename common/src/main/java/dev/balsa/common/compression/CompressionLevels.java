package dev.balsa.common.compression;

/**
 * Compression levels per codec. Snappy has none.
 *
 * @param gzip -1 (the library default) to 9
 * @param lz4 1 to 17; 9 selects the fast compressor, any other value LZ4 HC
 * @param zstd -131072 to 22
 */
public record CompressionLevels(int gzip, int lz4, int zstd) {
    public static final CompressionLevels DEFAULT = new CompressionLevels(-1, 9, 3);
}
