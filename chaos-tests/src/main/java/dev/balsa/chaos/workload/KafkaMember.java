package dev.balsa.chaos.workload;

import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import dev.balsa.chaos.workload.KafkaProgress.Activity;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RebalanceInProgressException;

/** A group member that uses kafka-clients, and commits each poll's records before polling again. */
final class KafkaMember implements Client {
    /** Below the request timeout, so that the client does not repeat a commit that is still in flight. */
    private static final Duration COMMIT = Duration.ofSeconds(3);

    /** The group protocols, each of which has a group of its own. */
    enum Protocol {
        EAGER(Activity.EAGER_GROUP_COMMIT),
        COOPERATIVE(Activity.COOPERATIVE_GROUP_COMMIT),
        CONSUMER(Activity.CONSUMER_GROUP_COMMIT);

        private final Activity activity;

        Protocol(Activity activity) {
            this.activity = activity;
        }

        String group(String prefix) {
            return prefix + "-kafka-" + name().toLowerCase(Locale.ROOT);
        }

        private Map<String, Object> options() {
            Map<String, Object> options = new HashMap<>(
                    this == CONSUMER
                            ? Map.of("group.protocol", "consumer")
                            : Map.of("session.timeout.ms", 6_000, "heartbeat.interval.ms", 1_000));
            if (this == COOPERATIVE) {
                options.put("partition.assignment.strategy", CooperativeStickyAssignor.class.getName());
            }
            return options;
        }
    }

    private final int process;
    private final KafkaClients clients;
    private final Protocol protocol;
    private final String group;
    private final String member;
    private final KafkaConsumer<byte[], byte[]> consumer;
    private boolean hasCommitInDoubt;

    KafkaMember(int process, KafkaClients clients, Protocol protocol) {
        this.process = process;
        this.clients = clients;
        this.protocol = protocol;
        this.group = protocol.group(clients.context().group());
        this.member = "m" + process;
        Map<String, Object> options = protocol.options();
        options.putAll(Map.of("group.id", group, "max.poll.interval.ms", 15_000));
        this.consumer = clients.consumer(process, options);
        consumer.subscribe(List.of(clients.context().topic()), new Ownership());
    }

    private final class Ownership implements ConsumerRebalanceListener {
        @Override
        public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
            // Under KIP-848 the epoch that the application sees may not be that of the assignment.
            long generation = protocol == Protocol.CONSUMER
                    ? Response.NONE
                    : consumer.groupMetadata().generationId();
            record(
                    partitions,
                    names -> new HistoryEvent.Gained(
                            process, group, member, generation < 0 ? Response.NONE : generation, names));
        }

        @Override
        public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
            record(partitions, names -> new HistoryEvent.Revoked(process, group, member, names, false));
        }

        @Override
        public void onPartitionsLost(Collection<TopicPartition> partitions) {
            record(partitions, names -> new HistoryEvent.Revoked(process, group, member, names, true));
        }

        private void record(Collection<TopicPartition> partitions, Function<List<String>, HistoryEvent> event) {
            if (!partitions.isEmpty()) {
                clients.context()
                        .history()
                        .event(event.apply(partitions.stream()
                                .map(TopicPartition::toString)
                                .sorted()
                                .toList()));
            }
        }
    }

    @Override
    public void act() {
        Map<String, Long> next = new HashMap<>();
        for (Response.Batch batch : clients.poll(process, consumer, new Request.Poll(group))) {
            next.put(batch.partition(), batch.offsets()[batch.offsets().length - 1] + 1);
        }
        if (!next.isEmpty()) {
            commit(next);
        }
    }

    private void commit(Map<String, Long> next) {
        Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
        next.forEach((name, offset) -> offsets.put(
                new TopicPartition(
                        clients.context().topic(), Integer.parseInt(name.substring(name.lastIndexOf('-') + 1))),
                new OffsetAndMetadata(offset)));
        PendingOperation operation = clients.invoke(process, new Request.Commit(group, member, next, false));
        try {
            consumer.commitSync(offsets, COMMIT);
            operation.succeeded(new Response.Done());
            next.keySet().forEach(partition -> clients.progress().onSuccess(protocol.activity, partition));
        } catch (CommitFailedException | RebalanceInProgressException e) {
            operation.unknown(KafkaClients.failure(e));
        } catch (KafkaException e) {
            operation.unknown(KafkaClients.failure(e));
            hasCommitInDoubt = true;
        }
    }

    /** Kafka's commits have no sequence number, so a delayed one could overwrite this member's next. */
    @Override
    public boolean needsReplacement() {
        return hasCommitInDoubt;
    }

    @Override
    public void crash() {
        close(CloseOptions.groupMembershipOperation(CloseOptions.GroupMembershipOperation.REMAIN_IN_GROUP)
                .withTimeout(Duration.ZERO));
    }

    @Override
    public void close() {
        close(CloseOptions.timeout(COMMIT));
    }

    private void close(CloseOptions options) {
        try {
            consumer.close(options);
        } catch (KafkaException e) {
            clients.context().history().event(new HistoryEvent.Note(member + " did not close cleanly: " + e, null));
        }
    }
}
