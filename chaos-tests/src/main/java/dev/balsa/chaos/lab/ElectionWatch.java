package dev.balsa.chaos.lab;

import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.HistoryWriter;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Tails the server logs and adds elections and halts to the history, a few milliseconds late. Every election that can
 * have had an effect is found: if a leader is killed before logging its role, either its followers log it on receiving
 * its first entry, or no replica learned of it. Elections in Raft groups without a partition name are ignored.
 */
public final class ElectionWatch implements AutoCloseable {
    private static final Pattern ROLE = Pattern.compile(
            " g(\\d+) replica (\\d+)/\\S+ is (LEADER|FOLLOWER) in term (\\d+), leader (?:null|(\\d+)/)");
    private static final Pattern HALT = Pattern.compile(" g\\d+ replica (\\d+)/\\S+ of (\\S+) has halted: (.*)");
    private static final long POLL_INTERVAL_MS = 50;
    private static final int CHUNK_BYTES = 1 << 20;

    private record Election(long group, int broker, long term) {}

    private final HistoryWriter history;
    private final List<Source> sources;
    private final Map<Long, String> partitions;
    private final Map<Integer, Long> readPositions = new HashMap<>();
    private final Set<Election> known = new HashSet<>();
    private final ScheduledExecutorService poller = Executors.newSingleThreadScheduledExecutor(
            Thread.ofPlatform().name("elections").daemon().factory());

    /** A broker's server log, which is appended to across restarts. */
    record Source(int broker, Path log) {}

    /** @param partitions partition names by Raft group id */
    public ElectionWatch(HistoryWriter history, List<BrokerHost> hosts, Map<Long, String> partitions) {
        this(hosts.stream().map(host -> new Source(host.id(), host.log())).toList(), history, partitions);
    }

    ElectionWatch(List<Source> sources, HistoryWriter history, Map<Long, String> partitions) {
        this.history = history;
        this.sources = List.copyOf(sources);
        this.partitions = Map.copyOf(partitions);
        var _ = poller.scheduleWithFixedDelay(this::poll, 0, POLL_INTERVAL_MS, TimeUnit.MILLISECONDS);
    }

    /** Records the elections logged since the last call. */
    public synchronized void poll() {
        try {
            for (Source source : sources) {
                poll(source);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the length of the part of a broker's log that has been searched. */
    public synchronized long searchedBytes(int broker) {
        return readPositions.getOrDefault(broker, 0L);
    }

    private void poll(Source source) throws IOException {
        if (!Files.exists(source.log())) {
            return;
        }
        try (RandomAccessFile log = new RandomAccessFile(source.log().toFile(), "r")) {
            long lengthBytes = log.length();
            long at = readPositions.getOrDefault(source.broker(), 0L);
            while (at < lengthBytes) {
                byte[] chunk = new byte[(int) Math.min(CHUNK_BYTES, lengthBytes - at)];
                log.seek(at);
                log.readFully(chunk);
                String text = new String(chunk, StandardCharsets.ISO_8859_1);
                int end = text.lastIndexOf('\n') + 1;
                if (end == 0 && chunk.length < CHUNK_BYTES) {
                    // The last line is incomplete.
                    break;
                }
                text.substring(0, end).lines().forEach(this::parseLine);
                // A line longer than a chunk cannot be a role change.
                at += end == 0 ? chunk.length : end;
            }
            readPositions.put(source.broker(), at);
        }
    }

    private void parseLine(String line) {
        Matcher halt = HALT.matcher(line);
        if (halt.find()) {
            history.event(
                    new HistoryEvent.ReplicaHalted(Integer.parseInt(halt.group(1)), halt.group(2), halt.group(3)));
        }
        Matcher role = ROLE.matcher(line);
        if (!role.find()) {
            return;
        }
        String leader = role.group(3).equals("LEADER") ? role.group(2) : role.group(5);
        if (leader != null) {
            recordElection(new Election(
                    Long.parseLong(role.group(1)), Integer.parseInt(leader), Long.parseLong(role.group(4))));
        }
    }

    private void recordElection(Election election) {
        String partition = partitions.get(election.group());
        if (partition != null && known.add(election)) {
            history.event(new HistoryEvent.Elected(partition, election.broker(), election.term()));
        }
    }

    @Override
    public void close() {
        // Waits for a poll in progress, which must not write to a closed history.
        poller.close();
    }
}
