package dev.balsa.system.support;

/** The acknowledged records of a workload and their offsets. */
public interface Acknowledgements {
    int keys();

    int partitionOf(int key);

    /** Returns a key's offsets by record number, with -1 for unacknowledged records. */
    long[] acknowledgedOffsets(int key);
}
