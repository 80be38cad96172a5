package dev.balsa.broker.cluster.health;

/** The bottleneck of a slow or overloaded broker. */
enum Slowness {
    EVENT_LOOPS,
    FSYNCS,
    REQUESTS;

    /** Returns the cause and its remedy. */
    String describe() {
        return switch (this) {
            case EVENT_LOOPS ->
                "its event loops fall behind or stall; check its CPU use and limit, swapping and garbage collection";
            case FSYNCS -> "its fsyncs take more than 0.5 s; check the device and its load";
            case REQUESTS -> "requests arrive faster than it completes them; check the load of its CPU and its disk";
        };
    }
}
