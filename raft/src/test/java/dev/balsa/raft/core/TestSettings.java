package dev.balsa.raft.core;

import java.util.HashMap;
import java.util.Map;

/** Changes settings by name, in tests and traces: {@code in-flight=100 cache=10}. */
public final class TestSettings {
    /** Short timeouts and small limits, without a cache. */
    public static final RaftSettings SMALL =
            of("election-min=10 election-max=20 append=1000 in-flight=4000 uncommitted=8000 cache=0");

    private TestSettings() {}

    /** Changes {@link RaftSettings#DEFAULT}. */
    public static RaftSettings of(String text) {
        return with(RaftSettings.DEFAULT, text);
    }

    public static RaftSettings with(RaftSettings settings, String text) {
        Map<String, Integer> changes = new HashMap<>();
        for (String word : text.strip().split("\\s+", -1)) {
            String[] pair = word.split("=", -1);
            changes.put(pair[0], Integer.parseInt(pair[1]));
        }
        RaftSettings changed = new RaftSettings(
                take(changes, "heartbeat", settings.heartbeatTicks()),
                take(changes, "election-min", settings.electionTicksMin()),
                take(changes, "election-max", settings.electionTicksMax()),
                take(changes, "reconnect-min", settings.reconnectTicksMin()),
                take(changes, "reconnect-max", settings.reconnectTicksMax()),
                take(changes, "first-election", settings.firstElectionTicks()),
                take(changes, "append", settings.maxAppendBytes()),
                take(changes, "in-flight", settings.maxInFlightBytes()),
                take(changes, "uncommitted", settings.maxUncommittedBytes()),
                take(changes, "cache", settings.cacheBytes()));
        if (!changes.isEmpty()) {
            throw new IllegalArgumentException("no such settings: " + changes.keySet());
        }
        return changed;
    }

    private static int take(Map<String, Integer> changes, String name, int otherwise) {
        Integer change = changes.remove(name);
        return change == null ? otherwise : change;
    }
}
