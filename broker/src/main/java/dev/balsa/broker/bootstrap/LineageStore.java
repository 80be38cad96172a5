package dev.balsa.broker.bootstrap;

import dev.balsa.log.io.FileIo;
import dev.balsa.proto.internal.v1.DirectoryLineage;
import dev.balsa.proto.internal.v1.DirectoryStart;
import dev.balsa.proto.internal.v1.LineageState;
import dev.balsa.proto.internal.v1.NodeState;
import dev.balsa.raft.ReplicaId;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * This node's lineage, the lineages of its peers, and the fenced directories. Changes are durable after {@link #flush}.
 * Thread-safe; {@link #own} and {@link #fenced} never wait for the disk.
 */
public final class LineageStore {
    private static final int MAX_STARTS = 64;

    private final LineageFile file;
    private final Supplier<List<Long>> positions;
    /** By incarnation, least recently updated first. */
    private final LinkedHashMap<String, DirectoryLineage> peers = new LinkedHashMap<>();

    private volatile DirectoryLineage own;
    private volatile Map<String, Integer> fenced;
    private boolean dirty;
    /** Empty if it has to be computed again. */
    private OptionalLong digest = OptionalLong.empty();

    private LineageStore(LineageFile file, LineageState state, Supplier<List<Long>> positions) {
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
    public static LineageStore open(
            FileIo io, Path directory, NodeState self, DirectoryStart start, Supplier<List<Long>> positions)
            throws IOException {
        LineageFile file = new LineageFile(io, directory);
        LineageState.Builder state = file.read().toBuilder();
        DirectoryLineage.Builder own = state.getOwnBuilder()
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
                own.removePartners(partner).removeSharedNodeIds(partner);
            }
        });
        LineageStore store = new LineageStore(file, state.build(), positions);
        // Both slots: losing this start to one corrupt slot would look like a rollback.
        store.write();
        store.write();
        return store;
    }

    DirectoryLineage own() {
        return own.toBuilder().addAllPositions(positions.get()).build();
    }

    /**
     * Returns the earliest system time at which this directory is known to have been started, in milliseconds since the
     * Unix epoch. Empty during its first start.
     */
    public OptionalLong earliestStartMs() {
        List<DirectoryStart> starts = own.getStartsList();
        return starts.size() == 1
                ? OptionalLong.empty()
                : starts.stream().mapToLong(DirectoryStart::getTimeMs).min();
    }

    /** The partners of this node's lineage. */
    Map<String, Long> partners() {
        return own.getPartnersMap();
    }

    /** A hash of the last start and the partners of all lineages. Nodes that know the same have the same one. */
    synchronized long digest() {
        if (digest.isEmpty()) {
            digest = OptionalLong.of(
                    peers.values().stream().mapToLong(LineageStore::hash).sum() + hash(own));
        }
        return digest.getAsLong();
    }

    private static long hash(DirectoryLineage lineage) {
        return (LineageRelation.lastStart(lineage).getId()
                        + lineage.getPartnersMap().hashCode())
                * (2L * lineage.getIncarnation().hashCode() + 1);
    }

    synchronized List<DirectoryLineage> peers() {
        return List.copyOf(peers.values());
    }

    synchronized @Nullable DirectoryLineage peer(String incarnation) {
        return peers.get(incarnation);
    }

    /** Compares a lineage with the remembered one. A directory that this node never met continues trivially. */
    LineageRelation relation(DirectoryLineage presented) {
        DirectoryLineage remembered = peer(presented.getIncarnation());
        return remembered == null ? new LineageRelation.Continues() : LineageRelation.of(remembered, presented);
    }

    /** Stores a lineage that continues the remembered one. */
    synchronized void remember(DirectoryLineage lineage) {
        DirectoryLineage known = peers.get(lineage.getIncarnation());
        DirectoryLineage.Builder merged = lineage.toBuilder();
        if (known != null) {
            merged.setControllerMajorityStart(
                    Math.max(known.getControllerMajorityStart(), lineage.getControllerMajorityStart()));
            known.getPartnersMap().forEach((partner, number) -> {
                if (number
                        >= lineage.getPartnersOrDefault(
                                partner, lineage.getStarts(0).getNumber())) {
                    merged.putPartners(partner, number);
                }
            });
            known.getSharedNodeIdsMap().forEach((partner, nodeId) -> {
                if (merged.containsPartners(partner)) {
                    merged.putSharedNodeIds(partner, nodeId);
                }
            });
        }
        DirectoryLineage latest = merged.build();
        if (!latest.equals(known)) {
            if (known == null || hash(known) != hash(latest)) {
                digest = OptionalLong.empty();
            }
            peers.putLast(lineage.getIncarnation(), latest);
            dirty = true;
        }
    }

    /** Records that this start may exchange Raft messages with the directory of this incarnation. */
    synchronized void addPartner(int nodeId, String incarnation) {
        DirectoryLineage.Builder changed = own.toBuilder()
                .putPartners(incarnation, LineageRelation.lastStart(own).getNumber());
        for (DirectoryLineage other : peers.values()) {
            if (other.getNodeId() == nodeId
                    && !other.getIncarnation().equals(incarnation)
                    && own.containsPartners(other.getIncarnation())) {
                changed.putSharedNodeIds(other.getIncarnation(), nodeId).putSharedNodeIds(incarnation, nodeId);
            }
        }
        own = changed.build();
        digest = OptionalLong.empty();
        dirty = true;
    }

    /** Records since which start this directory and its partners are a majority of these controllers, if it is one. */
    synchronized void recordControllers(List<ReplicaId> voters) {
        List<String> incarnations =
                voters.stream().map(voter -> voter.incarnation().toString()).toList();
        if (!incarnations.contains(own.getIncarnation())) {
            return;
        }
        long[] lastStarts = incarnations.stream()
                .mapToLong(voter -> voter.equals(own.getIncarnation())
                        ? LineageRelation.lastStart(own).getNumber()
                        : own.getPartnersOrDefault(voter, 0))
                .sorted()
                .toArray();
        long majorityStart = lastStarts[(lastStarts.length - 1) / 2];
        if (majorityStart > own.getControllerMajorityStart()) {
            own = own.toBuilder().setControllerMajorityStart(majorityStart).build();
            dirty = true;
        }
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
        LineageState.Builder state = LineageState.newBuilder()
                .setOwn(own)
                .addAllPeers(peers.values())
                .putAllFenced(fenced);
        while (!file.write(state.build())) {
            System.getLogger(LineageStore.class.getName())
                    .log(
                            System.Logger.Level.WARNING,
                            LineageFile.NAME + " is full, so this node forgets the history of the directory "
                                    + peers.firstEntry().getKey() + " and cannot detect its rollback");
            state.removePeers(0);
            peers.pollFirstEntry();
            digest = OptionalLong.empty();
        }
        dirty = false;
    }
}
