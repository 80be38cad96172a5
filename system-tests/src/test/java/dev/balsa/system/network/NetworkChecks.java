package dev.balsa.system.network;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.bench.network.ClientFault;
import dev.balsa.bench.network.ClientLab;
import dev.balsa.bench.network.LoadProcess;
import dev.balsa.bench.network.Progress;
import dev.balsa.bench.network.Role;
import dev.balsa.bench.network.SteadyLoad;
import dev.balsa.bench.network.Victims;
import dev.balsa.bench.runner.Await;
import dev.balsa.chaos.net.Impairment;
import dev.balsa.chaos.net.NetworkLab;
import dev.balsa.chaos.net.Undo;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.OffsetSpec;
import dev.balsa.client.admin.QueueDescription;
import dev.balsa.client.consumer.BalsaConsumer;
import dev.balsa.client.serialization.StringDeserializer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.ToIntFunction;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/** Injects one fault after another under the same running clients, and collects what they do wrong. */
final class NetworkChecks implements AutoCloseable {
    /** By then leaders have moved, and whatever was in flight has arrived. */
    private static final Duration ONSET = Duration.ofSeconds(4);

    /** With the onset, less than the 30 s after which a request times out. The contract needs a few seconds. */
    private static final Duration PROGRESS_TIMEOUT = Duration.ofSeconds(21);

    private static final long INTERVAL_MS = 500;

    private final ClientLab lab;
    private final List<String> clients;
    private final List<String> problems = new ArrayList<>();
    private SteadyLoad load;
    private boolean needsRestart;

    NetworkChecks(ClientLab lab, List<String> clients) throws IOException {
        this.lab = lab;
        this.clients = clients;
        this.load = new SteadyLoad(lab, clients, INTERVAL_MS);
    }

    /** Replaces the clients if the previous fault has left one stuck, so that it fails only one test. */
    void begin() throws IOException {
        if (needsRestart) {
            load.close();
            load = new SteadyLoad(lab, clients, INTERVAL_MS);
        }
        needsRestart = true;
        problems.clear();
        assertEquals(List.of(), load.catchUp(SteadyLoad.RECOVERY_TIMEOUT), "before the fault");
    }

    /** Waits for the clients to recover, and returns all problems since {@link #begin}. */
    List<String> end() throws IOException {
        List<String> stuck = load.catchUp(SteadyLoad.RECOVERY_TIMEOUT);
        needsRestart = !stuck.isEmpty();
        add("after the fault", stuck);
        load.clients().forEach(each -> add(each.toString(), each.progress().takeViolations()));
        lab.cluster().checkBrokers();
        return List.copyOf(problems);
    }

    void progressDuring(ClientFault fault) throws IOException {
        Map<LoadProcess, Integer> losses = snapshot(Progress::losses);
        Victims victims = new Victims(lab, load);
        do {
            int victim = victims.next().broker();
            List<NetworkLab.Connection> connections = lab.connections();
            load.clients().forEach(each -> each.progress().resetGaps());
            Undo undo = fault.inject(lab, load.hosts(), victim);
            try {
                print("  injected" + (fault.hitsAllBrokers() ? "" : " for broker " + victim));
                load.offer(10);
                Await.pause(ONSET);
                add("during the fault", load.catchUp(PROGRESS_TIMEOUT));
                print("  longest gaps in ms: " + snapshot(each -> (int) (1e3 * each.longestGapSeconds())));
                assertTrue(hadEffect(fault, victim, connections), fault + " had no effect");
            } finally {
                undo.undo();
            }
        } while (!fault.hitsAllBrokers() && victims.hasNext());
        // A worker may lose its locks with a leader.
        losses.keySet().removeIf(each -> each.spec().role() != Role.CONSUMER);
        requireUnchanged("lost memberships", losses, Progress::losses);
    }

    /** {@link Victims} has shown that the clients use the broker, and this shows that the fault has hit it. */
    private boolean hadEffect(ClientFault fault, int victim, List<NetworkLab.Connection> before) throws IOException {
        return switch (fault) {
            case LOSS, FORGET_CONNECTIONS -> areAffected(load.hosts());
            case DUPLICATE, DELAY, REORDER, BANDWIDTH ->
                areAffected(lab.network().brokers());
            case CUT, ONE_WAY_CUT_IN, ONE_WAY_CUT_OUT, BRIDGE, ISOLATE, CLIENT_CUT -> areAffected(List.of(victim));
            case RESET ->
                lab.connections().stream()
                        .filter(each -> load.hosts().contains(each.host()))
                        .noneMatch(each -> before.stream().anyMatch(each::isSameAs));
            case PAUSE -> leadsNothing(victim);
        };
    }

    private boolean areAffected(List<Integer> hosts) throws IOException {
        for (int host : hosts) {
            if (lab.network().affectedPackets(host) == 0) {
                return false;
            }
        }
        return true;
    }

    private boolean leadsNothing(int broker) {
        String other = lab.cluster().endpoint(broker == 1 ? 2 : 1);
        try (BalsaAdmin admin = new BalsaAdmin(Map.of("bootstrap.servers", other))) {
            return admin.describeTopic(load.clients().getFirst().spec().topic()).partitions().stream()
                    .noneMatch(each -> each.leader() == broker);
        }
    }

    /** The link narrows to 2 Mbit/s after the clients have adapted to a fast one, and stays full for 90 s. */
    void narrowLink() throws IOException {
        load.offer(500);
        add("on the fast link", load.catchUp(SteadyLoad.RECOVERY_TIMEOUT));
        Map<LoadProcess, Integer> losses = snapshot(Progress::losses);
        Map<LoadProcess, Integer> repeats = snapshot(Progress::repeats);
        Undo undo = lab.network().narrow(load.hosts(), 2_000);
        try {
            load.offer(1_800);
            Await.pause(Duration.ofSeconds(10));
            var ends = snapshot(each ->
                    IntStream.range(0, Progress.PARTITIONS).map(each::endOffset).toArray());
            Map<LoadProcess, Integer> records = snapshot(Progress::records);
            // Sessions and locks would have expired by then.
            Await.pause(Duration.ofSeconds(40));
            records.replaceAll((client, before) -> client.progress().records() - before);
            print("  records in 40 s, of at most 10,000: " + records);
            add(
                    "on the narrow link",
                    load.awaitOffsets(
                            Duration.ofSeconds(40),
                            (client, partition) -> Objects.requireNonNull(ends.get(client))[partition] + 1));
            assertTrue(areAffected(load.hosts()), "a client did not fill its link");
        } finally {
            undo.undo();
        }
        add("after the narrow link", load.catchUp(SteadyLoad.RECOVERY_TIMEOUT));
        requireUnchanged("lost memberships or locks", losses, Progress::losses);
        requireUnchanged("repeated records", repeats, Progress::repeats);
    }

    /** A round trip takes 80 ms. The benchmark measures the rate. */
    void longLink() throws IOException {
        Map<LoadProcess, Integer> losses = snapshot(Progress::losses);
        Undo undo = lab.network().impair(load.hosts(), Impairment.delay(40, 0));
        try {
            load.offer(200);
            Await.pause(ONSET);
            add("on the long link", load.catchUp(PROGRESS_TIMEOUT));
            assertTrue(areAffected(load.hosts()), "a client's packets were not delayed");
        } finally {
            undo.undo();
        }
        requireUnchanged("lost memberships or locks", losses, Progress::losses);
    }

    /** No client reaches any broker. */
    void outage() throws IOException {
        Function<LoadProcess, String> warning = expectLog("No progress on .+ for \\d+ s; broker .+, last error: .");
        Function<LoadProcess, String> recovery = expectLog("Progress on .+ resumed after \\d+ s");
        Undo undo = lab.network().cut(lab.network().brokers(), load.hosts());
        try {
            add("during the outage", load.await(Duration.ofSeconds(50), warning));
            assertTrue(areAffected(load.hosts()), "a client's packets were not dropped");
        } finally {
            undo.undo();
        }
        print("  healed");
        add("after the outage", load.catchUp(SteadyLoad.RECOVERY_TIMEOUT));
        add("after the outage", load.await(PROGRESS_TIMEOUT, recovery));
    }

    /** Returns a check that a client has logged the text since this call. */
    private Function<LoadProcess, String> expectLog(String regex) {
        Pattern pattern = Pattern.compile(regex);
        Map<LoadProcess, Integer> starts = new HashMap<>();
        load.clients().forEach(each -> starts.put(each, each.log().length()));
        return each -> pattern.matcher(each.log()).find(starts.getOrDefault(each, 0)) ? "" : "has not logged " + regex;
    }

    /** Every client has reported every record, and the brokers hold what the clients have reported. */
    void storedState() {
        int end = load.finish();
        add("at the end", load.await(SteadyLoad.RECOVERY_TIMEOUT, client -> {
            int missing = end * Progress.PARTITIONS - client.progress().records();
            if (missing != 0) {
                return "lacks " + missing + " records";
            }
            List<Long> stored = storedOffsets(client.spec());
            boolean isComplete = stored.equals(Collections.nCopies(Progress.PARTITIONS, (long) end));
            return isComplete ? "" : "has left the offsets " + stored + ", not " + end;
        }));
        load.clients().stream()
                .filter(each -> each.spec().role() == Role.PRODUCER)
                .forEach(this::readBack);
    }

    private List<Long> storedOffsets(LoadProcess.Spec spec) {
        return switch (spec.role()) {
            case PRODUCER ->
                partitions(spec).stream()
                        .map(each -> lab.admin().listOffset(each, new OffsetSpec.Latest()))
                        .toList();
            case CONSUMER ->
                List.copyOf(lab.admin().groups().committed(spec.group()).values());
            case WORKER ->
                lab.admin().queues().describe(spec.group(), spec.topic()).getFirst().partitions().stream()
                        .map(QueueDescription.Partition::startOffset)
                        .toList();
        };
    }

    private void readBack(LoadProcess producer) {
        var options = Map.of("bootstrap.servers", lab.cluster().bootstrap(), "auto.offset.reset", "earliest");
        try (var consumer = new BalsaConsumer<>(options, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(partitions(producer.spec()));
            for (int left = producer.progress().records(); left > 0; ) {
                var records = consumer.poll(SteadyLoad.RECOVERY_TIMEOUT);
                assertFalse(records.isEmpty(), "the log lacks records of " + producer);
                for (var record : records) {
                    String number = Objects.requireNonNull(record.value()).substring(0, Progress.DIGITS);
                    assertEquals(record.offset(), Long.parseLong(number), producer::toString);
                }
                left -= records.count();
            }
        }
    }

    private static List<TopicPartition> partitions(LoadProcess.Spec spec) {
        return IntStream.range(0, Progress.PARTITIONS)
                .mapToObj(partition -> new TopicPartition(spec.topic(), partition))
                .toList();
    }

    private <T> Map<LoadProcess, T> snapshot(Function<Progress, T> value) {
        Map<LoadProcess, T> values = new LinkedHashMap<>();
        load.clients().forEach(each -> values.put(each, value.apply(each.progress())));
        return values;
    }

    private void requireUnchanged(String what, Map<LoadProcess, Integer> before, ToIntFunction<Progress> count) {
        before.forEach((client, earlier) -> {
            int more = count.applyAsInt(client.progress()) - earlier;
            if (more > 0) {
                add(client.toString(), List.of(more + " " + what));
            }
        });
    }

    private void add(String context, List<String> found) {
        for (String problem : found) {
            problems.add(context + ": " + problem);
            print("  FAILED " + problems.getLast());
        }
    }

    /** The time relates the line to the logs of clients and brokers. */
    static void print(String line) {
        System.out.println(Instant.now().truncatedTo(ChronoUnit.MILLIS) + " " + line);
    }

    @Override
    public void close() {
        load.close();
        try {
            lab.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
