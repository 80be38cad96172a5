package dev.balsa.bench.network;

import dev.balsa.bench.runner.Await;
import dev.balsa.client.BalsaException;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.admin.PartitionDescription;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.ToIntBiFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Every client in every role, side by side. Consumers and workers read the topic of a separate producer, so that
 * they do not depend on a producer under test. Not thread-safe.
 */
public final class SteadyLoad implements AutoCloseable {
    /** Above every timeout after which a client recovers by itself. */
    public static final Duration RECOVERY_TIMEOUT = Duration.ofSeconds(90);

    private final ClientLab lab;
    private final LoadProcess source;
    private final List<LoadProcess> clients = new ArrayList<>();
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private int offered;

    /** @param intervalMs the time between two records of a partition */
    public SteadyLoad(ClientLab lab, List<String> names, long intervalMs) throws IOException {
        this.lab = lab;
        this.source = lab.launchSource();
        for (String name : names) {
            for (Role role : Role.values()) {
                clients.add(lab.launch(lab.prepare(name, role, source.spec().topic())));
            }
        }
        // The caller finds a client that has not started with its own first check.
        catchUp(RECOVERY_TIMEOUT);
        var _ = timer.scheduleWithFixedDelay(() -> offer(1), 0, intervalMs, TimeUnit.MILLISECONDS);
    }

    public List<LoadProcess> clients() {
        return List.copyOf(clients);
    }

    public List<Integer> hosts() {
        return clients.stream().map(each -> each.spec().host()).toList();
    }

    /** Offers this many more records to each partition, and returns the offset after them. */
    public synchronized int offer(int records) {
        offered += records;
        producers().forEach(each -> each.sendUpTo(offered));
        return offered;
    }

    private List<LoadProcess> producers() {
        return Stream.concat(Stream.of(source), clients.stream())
                .filter(each -> each.spec().role() == Role.PRODUCER)
                .toList();
    }

    /** Offers a last record to each partition, and returns the offset after it. */
    public int finish() {
        timer.close();
        return offer(1);
    }

    /** Offers a record to each partition, and describes the clients that do not reach all of them in time. */
    public List<String> catchUp(Duration timeout) {
        int end = offer(1);
        return awaitOffsets(timeout, (_, _) -> end);
    }

    /** Describes the clients that do not reach the given end offset of each partition in time. */
    public List<String> awaitOffsets(Duration timeout, ToIntBiFunction<LoadProcess, Integer> end) {
        return await(timeout, client -> {
            List<Integer> behind = IntStream.range(0, Progress.PARTITIONS)
                    .filter(partition -> client.progress().endOffset(partition) < end.applyAsInt(client, partition))
                    .boxed()
                    .toList();
            return behind.isEmpty() ? "" : "is behind on partitions " + behind;
        });
    }

    /**
     * Waits until no client has a problem, and returns the problems that remain at the timeout.
     *
     * @param problem returns an empty string for a client without one
     */
    public List<String> await(Duration timeout, Function<LoadProcess, String> problem) {
        long startNanos = System.nanoTime();
        while (true) {
            List<String> problems = new ArrayList<>();
            for (LoadProcess client : clients) {
                String found = problem.apply(client);
                if (!found.isEmpty()) {
                    problems.add(client + " " + found);
                }
            }
            if (problems.isEmpty() || System.nanoTime() - startNanos >= timeout.toNanos()) {
                return problems;
            }
            Await.pause(Duration.ofMillis(100));
        }
    }

    /** Returns the id of the broker that coordinates all groups. */
    int coordinator() {
        String group = clients.stream()
                .map(LoadProcess::spec)
                .filter(spec -> spec.role() == Role.CONSUMER)
                .findFirst()
                .orElseThrow()
                .group();
        return lab.admin().groups().describe(group, false).coordinator();
    }

    /** Moves every leadership back to its preferred broker, which the brokers would do only after a delay. */
    void restoreLeaders() throws IOException {
        lab.cluster().awaitHealth(RECOVERY_TIMEOUT);
        for (LoadProcess producer : producers()) {
            String topic = producer.spec().topic();
            Await.untilRemote("the preferred leaders of " + topic, RECOVERY_TIMEOUT, () -> restoreLeaders(topic));
        }
    }

    private boolean restoreLeaders(String topic) {
        try {
            for (PartitionDescription each : lab.admin().describeTopic(topic).partitions()) {
                int preferred = each.replicas().getFirst();
                if (each.leader() != preferred) {
                    var partition = new TopicPartition(topic, each.partition());
                    lab.admin().transferLeadership(partition, OptionalInt.of(preferred));
                }
            }
            return true;
        } catch (BalsaException e) {
            // A transfer fails if the brokers' own is ahead of it.
            return false;
        }
    }

    @Override
    public void close() {
        timer.close();
        source.close();
        clients.forEach(LoadProcess::close);
    }
}
