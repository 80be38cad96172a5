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
    private final MemberHistory history;
    private final KafkaConsumer<byte[], byte[]> consumer;
    private boolean hasCommitInDoubt;

    KafkaMember(int process, KafkaClients clients, Protocol protocol) {
        this.process = process;
        this.clients = clients;
        this.protocol = protocol;
        this.group = protocol.group(clients.context().group());
        this.history = new MemberHistory(clients.context(), process, group);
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
            history.gained(partitions, generation < 0 ? Response.NONE : generation);
        }

        @Override
        public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
            history.revoked(partitions, false);
        }

        @Override
        public void onPartitionsLost(Collection<TopicPartition> partitions) {
            history.revoked(partitions, true);
        }
    }

    @Override
    public void act() {
        List<Response.Batch> batches = clients.poll(process, consumer, new Request.Poll(group));
        if (!batches.isEmpty()) {
            commit(batches);
        }
    }

    private void commit(List<Response.Batch> batches) {
        String topic = clients.context().topic();
        Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
        PendingOperation operation = history.invokeCommit(
                batches,
                (number, offset) -> offsets.put(new TopicPartition(topic, number), new OffsetAndMetadata(offset)));
        try {
            consumer.commitSync(offsets, COMMIT);
            operation.succeeded(new Response.Done());
            batches.forEach(batch -> clients.progress().onSuccess(protocol.activity, batch.partition()));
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
            clients.context()
                    .history()
                    .event(new HistoryEvent.Note(history.member() + " did not close cleanly: " + e, null));
        }
    }
}
