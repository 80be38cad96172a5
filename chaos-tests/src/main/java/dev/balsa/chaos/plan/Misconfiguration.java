package dev.balsa.chaos.plan;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/** A mistake in the addresses of one broker's configuration file. */
public enum Misconfiguration {
    NONE,
    /** The other voters' addresses in {@code controller.quorum.voters} are assigned to the wrong ids. */
    SWAPPED_VOTERS,
    /** The other voters' addresses have a port on which no process listens. */
    UNREACHABLE_VOTERS,
    /** The broker advertises another broker's addresses, as after copying that broker's file. */
    WRONG_ADVERTISED_ADDRESS;

    /**
     * Returns the address options of a broker that makes this mistake.
     *
     * @param voters number of controllers; their ids start at 1
     * @param listeners client address by broker id, as {@code host:port}
     * @param peerListeners peer address by broker id
     */
    public Map<String, String> options(
            int broker, int voters, IntFunction<String> listeners, IntFunction<String> peerListeners) {
        List<Integer> others = IntStream.rangeClosed(1, voters)
                .filter(id -> id != broker)
                .boxed()
                .toList();
        List<String> entries = new ArrayList<>();
        for (int id = 1; id <= voters; id++) {
            String address = peerListeners.apply(id);
            if (id != broker && this == SWAPPED_VOTERS) {
                address = peerListeners.apply(others.get((others.indexOf(id) + 1) % others.size()));
            } else if (id != broker && this == UNREACHABLE_VOTERS) {
                address = address.substring(0, address.lastIndexOf(':') + 1) + id;
            }
            entries.add(id + "@" + address);
        }
        Map<String, String> options = new TreeMap<>();
        options.put("listener", listeners.apply(broker));
        options.put("peer.listener", peerListeners.apply(broker));
        options.put("controller.quorum.voters", String.join(",", entries));
        if (this == WRONG_ADVERTISED_ADDRESS) {
            options.put("advertised.listener", listeners.apply(others.getFirst()));
            options.put("advertised.peer.listener", peerListeners.apply(others.getFirst()));
        }
        return options;
    }
}
