package dev.balsa.broker.cluster.replica;

import dev.balsa.log.KeptLogs;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.runtime.GroupLog;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The replicas that have committed an entry which their leader lacks. Balsa cannot tell which side is right, so such a
 * replica never runs again and its files are never deleted. It is reported until an operator has removed them, also
 * after a restart and after the partition has moved to another broker. The files of a replica that its leader could
 * not compare are reported in the same way, as a warning.
 *
 * <p>The public methods are thread-safe. All others run on the worker of {@link ReplicaLifecycle}, or before it starts.
 */
public final class DivergedReplicas {
    private static final Logger LOG = LoggerFactory.getLogger(DivergedReplicas.class);
    private static final int MAX_REPORTED = 5;

    private record Divergence(GroupLog log, String cause) {}

    private final KeptLogs files;

    /** By Raft group, the directory of each diverged replica that this broker still hosts. */
    private final Map<RaftGroupId, Path> hosted = new ConcurrentSkipListMap<>();

    /** The divergences that are not yet on disk, because it is full. */
    private final Map<RaftGroupId, Divergence> unmarked = new TreeMap<>();

    private volatile List<Path> orphans = List.of();
    private volatile List<Path> unverified = List.of();

    DivergedReplicas(KeptLogs files) {
        this.files = files;
    }

    /** Describes a few of the divergences, with their remedies. */
    public List<String> reports() {
        Stream<String> ofHosted = hosted.values().stream()
                .map(directory -> "its replica in " + directory + " has committed records that the leader lacks, and"
                        + " stays stopped; move the partition off this broker with `balsa partition reassign`, which keeps"
                        + " those files in orphans/");
        Stream<String> ofOrphans = orphans.stream()
                .map(directory -> directory + " holds a former replica with committed records that its leader lacked;"
                        + " save them with `balsa log dump --records " + directory + "`, and then delete it");
        return Stream.concat(ofHosted, ofOrphans).limit(MAX_REPORTED).toList();
    }

    /** Describes a few of the former replicas that may or may not have diverged. */
    public List<String> unverifiedReports() {
        return unverified.stream()
                .limit(MAX_REPORTED)
                .map(directory -> directory + " holds a halted replica whose records the leader could not compare with"
                        + " its own; read them with `balsa log dump --records " + directory + "`, and then delete it")
                .toList();
    }

    /** Returns the Raft groups whose replica on this broker has diverged. */
    public Set<RaftGroupId> groups() {
        return hosted.keySet();
    }

    /** Returns whether the log had diverged before this process started, in which case it must not run. */
    boolean recover(GroupLog log) throws IOException {
        boolean hasDiverged = files.hasDiverged(log);
        if (hasDiverged) {
            hosted.put(log.descriptor().group(), files.directory(log));
        }
        return hasDiverged;
    }

    /** Marks the metadata log before the broker stops for its halt. Runs on the event loop, and blocks it. */
    void onMetadataDiverged(GroupLog log, String cause) {
        try {
            files.markDiverged(log, cause);
        } catch (IOException e) {
            LOG.error(
                    "Cannot mark the diverged metadata log; save this data directory before you restart the broker", e);
        }
    }

    /** @throws IOException if the metadata log has diverged, since a broker cannot run without it */
    void requireIntactMetadata(GroupLog log) throws IOException {
        if (files.hasDiverged(log)) {
            throw new IOException("the metadata log in " + files.directory(log) + " has committed entries that the"
                    + " active controller lacks. Keep this data directory, and empty no other one yet: choose a side as"
                    + " in \"Resolve a divergence\" of docs/guides/disk-faults.md");
        }
    }

    /** Records the divergence of a replica that has been stopped. */
    void add(GroupLog log, String cause) {
        LOG.error("The replica in {} has diverged from its leader, and stays stopped: {}", files.directory(log), cause);
        hosted.put(log.descriptor().group(), files.directory(log));
        unmarked.put(log.descriptor().group(), new Divergence(log, cause));
        refresh();
    }

    /** Whether dropping the replica now would delete the files of a diverged one. */
    boolean delaysRemoval(RaftGroupId group) {
        return unmarked.containsKey(group);
    }

    void onDropped(RaftGroupId group) throws IOException {
        if (hosted.containsKey(group)) {
            // In this order, so that health never misses the divergence.
            orphans = files.divergedOrphans();
            hosted.remove(group);
        }
    }

    /** Whether there is nothing that {@link #refresh} could change. Thread-safe. */
    boolean isEmpty() {
        return hosted.isEmpty() && orphans.isEmpty() && unverified.isEmpty();
    }

    /** A broker must not start if this fails, since it would report that it has no divergence. */
    void listOrphans() throws IOException {
        orphans = files.divergedOrphans();
        unverified = files.unverifiedOrphans();
    }

    /** Writes the missing marks, and notices the directories that an operator has deleted. */
    void refresh() {
        try {
            listOrphans();
            for (Divergence divergence : List.copyOf(unmarked.values())) {
                files.markDiverged(divergence.log(), divergence.cause());
                unmarked.remove(divergence.log().descriptor().group());
            }
        } catch (IOException e) {
            LOG.warn("Cannot update the files of diverged replicas; retrying: {}", e.toString());
        }
    }
}
