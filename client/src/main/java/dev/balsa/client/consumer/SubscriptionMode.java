package dev.balsa.client.consumer;

/** Keeps topic subscription, pattern subscription and manual assignment mutually exclusive. */
final class SubscriptionMode {
    enum Mode {
        NONE,
        TOPICS,
        PATTERN,
        PARTITIONS
    }

    private Mode mode = Mode.NONE;

    /** @throws IllegalStateException if another mode is active */
    void enter(Mode wanted) {
        if (mode != Mode.NONE && mode != wanted) {
            throw new IllegalStateException(
                    "topic subscription, pattern subscription and manual assignment are mutually exclusive; "
                            + "call unsubscribe() first");
        }
        mode = wanted;
    }

    void leave() {
        mode = Mode.NONE;
    }

    /** @throws IllegalStateException if no mode is active */
    void requireAny() {
        if (mode == Mode.NONE) {
            throw new IllegalStateException("nothing is assigned or subscribed to; call subscribe() or assign() first");
        }
    }
}
