package dev.balsa.bench.compare;

/** An initialized transactional producer of one topic. */
interface TransactionalSink extends AutoCloseable {
    void begin();

    /** Sends asynchronously; a failure surfaces in {@link #commit}. */
    void send(int partition, byte[] value);

    void commit();

    @Override
    void close();
}
