package dev.balsa.client.group;

import java.security.SecureRandom;
import java.util.concurrent.atomic.AtomicLong;

/** Numbers a client's offset commits, so that the coordinator can ignore one that arrives late. Thread-safe. */
public final class CommitOrder {
    private final long committerId = new SecureRandom().nextLong(1, Long.MAX_VALUE);
    private final AtomicLong lastSequence = new AtomicLong();

    /** Returns a positive number that no other client has. */
    public long committerId() {
        return committerId;
    }

    /** Returns the sequence of a new commit, from 1 on. A retry keeps its sequence. */
    public long nextSequence() {
        return lastSequence.incrementAndGet();
    }
}
