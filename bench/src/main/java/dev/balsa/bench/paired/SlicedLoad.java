package dev.balsa.bench.paired;

/** The connected clients of one workload on one cluster. They are idle between slices. */
interface SlicedLoad extends AutoCloseable {
    /** Does a fixed amount of work, and returns when all of it is acknowledged or consumed. */
    Slice.Work runSlice() throws Exception;

    @Override
    void close();
}
