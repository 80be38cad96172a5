/**
 * Record batch compression with gzip, snappy, lz4 and zstd, in the formats of {@code docs/reference/record-batch.md}.
 * Decompressed size is limited, regardless of the declared size.
 */
@NullMarked
package dev.balsa.common.compression;

import org.jspecify.annotations.NullMarked;
