package dev.balsa.common.record;

/** Signals a malformed or inconsistent record batch. */
public final class InvalidBatchException extends Exception {
    private static final long serialVersionUID = 1L;

    /** The check that failed. */
    public enum Problem {
        /** Fewer bytes than the batch claims or needs. */
        TRUNCATED,
        /** The length field is invalid, or trailing bytes follow the batch. */
        LENGTH,
        /** The magic byte is not 2. */
        VERSION,
        /** CRC32C mismatch. */
        CHECKSUM,
        /** Unknown codec. */
        ATTRIBUTES,
        /** The record count is inconsistent with the last offset delta or the batch size. */
        COUNT,
        /** Producer id, epoch and sequence are inconsistent. */
        PRODUCER,
        /** A record has an invalid length or delta. */
        RECORD,
        /** The payload cannot be decompressed. */
        COMPRESSION,
        /** The decompressed payload, or one of its records, exceeds the reader's limit. */
        PAYLOAD_TOO_LARGE
    }

    private final Problem problem;

    public InvalidBatchException(Problem problem, String message) {
        super(message);
        this.problem = problem;
    }

    public InvalidBatchException(Problem problem, String message, Throwable cause) {
        super(message, cause);
        this.problem = problem;
    }

    public Problem problem() {
        return problem;
    }

    /** True if the bytes were corrupted, so that a retry may help; false if the batch was written invalid. */
    public boolean isCorruption() {
        return switch (problem) {
            case TRUNCATED, LENGTH, CHECKSUM -> true;
            case VERSION, ATTRIBUTES, COUNT, PRODUCER, RECORD, COMPRESSION, PAYLOAD_TOO_LARGE -> false;
        };
    }
}
