package dev.balsa.broker.limit;

import java.util.List;

/** Measures some of a broker's limits, for health, metrics and the log. Thread-safe and fast; called every second. */
public interface LimitSource {
    List<LimitUsage> limits();
}
