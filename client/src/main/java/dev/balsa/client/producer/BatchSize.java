package dev.balsa.client.producer;

/**
 * Batch size limits.
 *
 * @param bytes {@code batch.size}, the target size after compression
 * @param maxBytes the hard limit before compression
 */
record BatchSize(int bytes, int maxBytes) {}
