package dev.balsa.client;

/** Which records of transactions a read returns (KIP-98). */
public enum IsolationLevel {
    /** All records below the high watermark, including those of open and aborted transactions. */
    READ_UNCOMMITTED,
    /** Only records below the last stable offset, without those of aborted transactions. */
    READ_COMMITTED
}
