package dev.balsa.bench.network;

import java.util.Locale;

/** The client role that a load program runs. */
public enum Role {
    PRODUCER,
    /** The only member of a group. It commits once a second. */
    CONSUMER,
    /** The only worker of a queue. */
    WORKER;

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
