package dev.balsa.broker.bootstrap;

import dev.balsa.log.io.FileIo;
import dev.balsa.proto.internal.v1.DirectoryHistory;
import dev.balsa.proto.internal.v1.DirectoryStart;
import dev.balsa.proto.internal.v1.HistoryState;
import dev.balsa.proto.internal.v1.NodeState;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * This node's history, the histories of its peers, and the fenced directories. Changes are durable after {@link #flush}.
 * Thread-safe; {@link #own} and {@link #fenced} never wait for the disk.
 */
public final class HistoryStore {
    private static final int MAX_STARTS = 64;

    private final HistoryFile file;
    private final Supplier<List<Long>> positions;
    /** By incarnation, least recently updated first. */
    private final LinkedHashMap<String, DirectoryHistory> peers = new LinkedHashMap<>();

    private volatile DirectoryHistory own;
    private volatile Map<String, Integer> fenced;
    private boolean dirty;

    private HistoryStore(HistoryFile file, HistoryState state, Supplier<List<Long>> positions) {
        this.file = file;
        this.positions = positions;
        this.own = state.getOwn();
        this.fenced = state.getFencedMap();
        state.getPeersList().forEach(peer -> peers.put(peer.getIncarnation(), peer));
    }

    /**
     * Loads the store and durably records a new start.
     *
     * @param start random id, time and recovered journal positions of this start
     * @param positions the current durable position of each journal; called on any thread
     */
    public static HistoryStore open(
            FileIo io, Path directory, NodeState self, DirectoryStart start, Supplier<List<Long>> positions)
            throws IOException {
        HistoryFile file = new HistoryFile(io, directory);
        HistoryState.Builder state = file.read().toBuilder();
        DirectoryHistory.Builder own = state.getOwnBuilder()
                .setNodeId(self.getNodeId())
                .setIncarnation(self.getIncarnation())
                .setEndpoint(self.getEndpoint());
        long number =
                own.getStartsCount() == 0 ? 1 : own.getStartsList().getLast().getNumber() + 1;
        own.addStarts(start.toBuilder().setNumber(number));
        if (own.getStartsCount() > MAX_STARTS) {
            own.removeStarts(0);
        }
        Map.copyOf(own.getPartnersMap()).forEach((partner, last) -> {
            if (last <= number - MAX_STARTS) {
                own.removePartners(partner);
            }
        });
        HistoryStore store = new HistoryStore(file, state.build(), positions);
        // Both slots: losing this start to one corrupt slot would look like a rollback.
        store.write();
        store.write();
        return store;
    }

    DirectoryHistory own() {
        return own.toBuilder().addAllPositions(positions.get()).build();
    }

    synchronized List<DirectoryHistory> peers() {
        return List.copyOf(peers.values());
    }

    synchronized @Nullable DirectoryHistory peer(String incarnation) {
        return peers.get(incarnation);
    }

    /** Compares a history with the remembered one. A directory that this node never met continues trivially. */
    Lineage lineage(DirectoryHistory presented) {
        DirectoryHistory remembered = peer(presented.getIncarnation());
        return remembered == null ? new Lineage.Continues() : Lineage.of(remembered, presented);
    }

    /** Stores a history that continues the remembered one. */
    synchronized void remember(DirectoryHistory history) {
        DirectoryHistory known = peers.get(history.getIncarnation());
        DirectoryHistory.Builder merged = history.toBuilder();
        if (known != null) {
            known.getPartnersMap().forEach((partner, number) -> {
                if (number
                        >= history.getPartnersOrDefault(
                                partner, history.getStarts(0).getNumber())) {
                    merged.putPartners(partner, number);
                }
            });
        }
        if (!merged.build().equals(known)) {
            peers.putLast(history.getIncarnation(), merged.build());
            dirty = true;
        }
    }

    /** Records in both histories that this node and a peer may exchange Raft messages from now on. */
    synchronized void addPartner(DirectoryHistory peer) {
        remember(withPartner(peer, own));
        own = withPartner(own, peer);
        dirty = true;
    }

    private static DirectoryHistory withPartner(DirectoryHistory history, DirectoryHistory partner) {
        return history.toBuilder()
                .putPartners(
                        partner.getIncarnation(), Lineage.lastStart(history).getNumber())
                .build();
    }

    /** Returns the fenced directories: incarnation to node id. */
    public Map<String, Integer> fenced() {
        return fenced;
    }

    /** Adds to {@link #fenced}. */
    public synchronized void fence(Map<String, Integer> directories) {
        if (!fenced.keySet().containsAll(directories.keySet())) {
            Map<String, Integer> all = new TreeMap<>(fenced);
            all.putAll(directories);
            fenced = Collections.unmodifiableMap(all);
            dirty = true;
        }
    }

    /** Makes all changes durable. Blocks. */
    public synchronized void flush() throws IOException {
        if (dirty) {
            write();
        }
    }

    private synchronized void write() throws IOException {
        HistoryState.Builder state = HistoryState.newBuilder()
                .setOwn(own)
                .addAllPeers(peers.values())
                .putAllFenced(fenced);
        while (state.build().getSerializedSize() > HistoryFile.MAX_STATE_BYTES) {
            state.removePeers(0);
            peers.pollFirstEntry();
        }
        file.write(state.build());
        dirty = false;
    }
}
