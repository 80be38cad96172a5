package dev.balsa.chaos.workload;

import dev.balsa.chaos.coverage.Allowance;
import dev.balsa.chaos.coverage.Invariant;
import dev.balsa.chaos.history.AckLevel;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import dev.balsa.client.TopicPartition;
import io.grpc.ManagedChannel;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.LongStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.FindCoordinatorRequest.CoordinatorType;
import org.apache.kafka.common.requests.RequestHeader;
import org.jspecify.annotations.Nullable;

/**
 * An event-driven client of Kafka's protocol. It finds leaders and coordinators and treats error codes as Kafka's Java
 * client does. A code that would reach the application although the fault is transient fails the run.
 */
abstract class WireClient extends RawClient {
    /** @param onProgress reports that the client has done what it exists for */
    record Setup(WireLoad load, ClientProcess process, Function<String, ManagedChannel> network, Runnable onProgress) {}

    /** @param type null for the leader of the partition that the key names */
    record Route(@Nullable CoordinatorType type, String key) {
        static Route to(TopicPartition partition) {
            return new Route(null, partition.toString());
        }
    }

    /** Stands for a lost connection or a timeout. */
    static final Errors LOST = Errors.NETWORK_EXCEPTION;

    static final int BROKER_TIMEOUT_MS = 2_000;

    final Setup setup;
    Uuid topicId = Uuid.ZERO_UUID;

    /** The listener treats these two differently. */
    private final String software = random.pick(List.of("apache-kafka-java", "librdkafka"));

    private final Map<ApiKeys, Short> versions = new EnumMap<>(ApiKeys.class);
    private final Map<String, WireConnection> connections = new HashMap<>();
    private final Map<Route, String> endpoints = new HashMap<>();
    private final Map<TopicPartition, Integer> leaderEpochs = new HashMap<>();
    private int correlationId;

    WireClient(Setup setup) {
        super(setup.process(), setup.load().context);
        this.setup = setup;
    }

    @Override
    public final void act() {
        if (topicId.equals(Uuid.ZERO_UUID)) {
            refreshMetadata(this::endIteration);
        } else {
            runIteration();
        }
    }

    abstract void runIteration();

    /** Whether the client handles this error of this API, and the run can explain it. */
    boolean accepts(ApiKeys api, Errors error) {
        return isRetriable(error);
    }

    static boolean isRetriable(Errors error) {
        return error.exception() instanceof RetriableException;
    }

    /** Kafka rules out an effect only with an error that is not retriable, so not with NOT_LEADER_OR_FOLLOWER. */
    static FailedCall failure(Errors error, boolean isOnlyAttempt) {
        return new FailedCall(error.name(), isOnlyAttempt && !isRetriable(error));
    }

    /** Each client draws its versions, from before and after the introduction of topic ids. */
    final short version(ApiKeys api) {
        int oldest = switch (api) {
            case API_VERSIONS, INIT_PRODUCER_ID -> 3;
            case FIND_COORDINATOR, LIST_OFFSETS -> 4;
            case END_TXN, TXN_OFFSET_COMMIT -> 5;
            case OFFSET_COMMIT, OFFSET_FETCH -> 9;
            case METADATA, FETCH -> 11;
            case PRODUCE -> 12;
            default -> api.latestVersion(false);
        };
        return versions.computeIfAbsent(api, _ -> (short) random.between(oldest, api.latestVersion(false)));
    }

    /** Sends a request to this broker. The response may have any error that the client {@link #accepts}. */
    final void exchange(String endpoint, ApiMessage body, Consumer<AbstractResponse> done, Runnable lost) {
        WireConnection connection = connections.get(endpoint);
        if (connection == null || !connection.isOpen()) {
            connection = WireConnection.open(process, setup.network().apply(endpoint));
            connections.put(endpoint, connection);
            var hello =
                    new ApiVersionsRequestData().setClientSoftwareName(software).setClientSoftwareVersion("1");
            exchange(endpoint, hello, _ -> {}, () -> {});
        }
        ApiKeys api = ApiKeys.forId(body.apiKey());
        var header = new RequestHeader(api, version(api), "wire-" + process.number(), correlationId++);
        Consumer<AbstractResponse> checked = response -> {
            context.coverage().count(Invariant.KAFKA_ERRORS);
            for (Errors error : errors(response)) {
                if (!accepts(api, error)
                        && !context.coverage()
                                .allows(
                                        Allowance.ROLLED_BACK_OPERATION,
                                        context.rollbacks().isActive())) {
                    throw Invariant.KAFKA_ERRORS.violation(
                            endpoint + " failed " + header + " with " + error + ": " + body + " -> " + response);
                }
            }
            done.accept(response);
        };
        connection.send(header, body, checked, lost);
    }

    private static List<Errors> errors(AbstractResponse response) {
        return response.errorCounts().keySet().stream()
                .filter(error -> error != Errors.NONE)
                .sorted()
                .toList();
    }

    /** Sends a request once. After any failure, the client looks the route up again. */
    final <R> void request(Route route, ApiMessage body, Class<R> type, Consumer<R> done, Consumer<Errors> failed) {
        Consumer<Errors> forgetting = error -> {
            forget(route);
            failed.accept(error);
        };
        resolve(
                route,
                endpoint -> exchange(
                        endpoint,
                        body,
                        response -> errors(response).stream()
                                .findFirst()
                                .ifPresentOrElse(forgetting, () -> done.accept(type.cast(response.data()))),
                        () -> forgetting.accept(LOST)),
                () -> failed.accept(Errors.LEADER_NOT_AVAILABLE));
    }

    /** Calls back at once if the route is known. */
    final void resolve(Route route, Consumer<String> found, Runnable failed) {
        Runnable finish = () -> endpoint(route).ifPresentOrElse(found, failed);
        CoordinatorType type = route.type();
        if (endpoints.containsKey(route)) {
            finish.run();
        } else if (type == null) {
            refreshMetadata(finish);
        } else {
            exchange(
                    random.pick(setup.load().bootstrap),
                    new FindCoordinatorRequestData().setKeyType(type.id()).setCoordinatorKeys(List.of(route.key())),
                    response -> {
                        var node = ((FindCoordinatorResponseData) response.data())
                                .coordinators()
                                .getFirst();
                        if (node.errorCode() == Errors.NONE.code()) {
                            endpoints.put(route, node.host() + ":" + node.port());
                        }
                        finish.run();
                    },
                    failed);
        }
    }

    final Optional<String> endpoint(Route route) {
        return Optional.ofNullable(endpoints.get(route));
    }

    final void forget(Route route) {
        endpoints.remove(route);
    }

    final int leaderEpoch(TopicPartition partition) {
        return leaderEpochs.getOrDefault(partition, -1);
    }

    /** Returns false for an epoch that is outdated. A newer one invalidates the known leader. */
    private boolean observeEpoch(TopicPartition partition, int epoch) {
        if (epoch > leaderEpoch(partition)) {
            leaderEpochs.put(partition, epoch);
            forget(Route.to(partition));
        }
        return epoch == leaderEpoch(partition);
    }

    private void refreshMetadata(Runnable then) {
        var request = new MetadataRequestData().setAllowAutoTopicCreation(false);
        request.topics().add(new MetadataRequestData.MetadataRequestTopic().setName(context.topic()));
        Consumer<AbstractResponse> done = response -> {
            var metadata = (MetadataResponseData) response.data();
            var topic = metadata.topics().find(context.topic());
            for (var described : topic.partitions()) {
                topicId = topic.topicId();
                TopicPartition partition = context.partition(described.partitionIndex());
                var leader = metadata.brokers().find(described.leaderId());
                if (observeEpoch(partition, described.leaderEpoch()) && leader != null) {
                    endpoints.put(Route.to(partition), leader.host() + ":" + leader.port());
                }
            }
            then.run();
        };
        exchange(random.pick(setup.load().bootstrap), request, done, then);
    }

    /** Fetches a group's offsets by partition name, and records the operation. */
    final void fetchOffsets(String group, Consumer<Map<String, Long>> done, Runnable failed) {
        var topic = new OffsetFetchRequestData.OffsetFetchRequestTopics()
                .setName(context.topic())
                .setTopicId(topicId)
                .setPartitionIndexes(numbers(context.partitions()));
        var request = new OffsetFetchRequestData().setRequireStable(true);
        request.groups()
                .add(new OffsetFetchRequestData.OffsetFetchRequestGroup()
                        .setGroupId(group)
                        .setTopics(List.of(topic)));
        PendingOperation operation = invoke(new Request.Committed(group, true));
        Consumer<OffsetFetchResponseData> fetched = response -> {
            Map<String, Long> offsets = new TreeMap<>();
            for (var result : response.groups().getFirst().topics().getFirst().partitions()) {
                TopicPartition partition = context.partition(result.partitionIndex());
                observeEpoch(partition, result.committedLeaderEpoch());
                if (result.committedOffset() >= 0) {
                    offsets.put(partition.toString(), result.committedOffset());
                }
            }
            operation.succeeded(new Response.Offsets(offsets));
            done.accept(offsets);
        };
        request(new Route(CoordinatorType.GROUP, group), request, OffsetFetchResponseData.class, fetched, error -> {
            operation.rejected(failure(error, true));
            failed.run();
        });
    }

    static List<Integer> numbers(List<TopicPartition> partitions) {
        return partitions.stream().map(TopicPartition::partition).toList();
    }

    static SimpleRecord[] records(long[] values) {
        return Arrays.stream(values)
                .mapToObj(value -> new SimpleRecord(value, RecordValue.encode(value)))
                .toArray(SimpleRecord[]::new);
    }

    final ProduceRequestData produceRequest(TopicPartition partition, AckLevel acks, MemoryRecords batch) {
        var topic = new ProduceRequestData.TopicProduceData()
                .setName(partition.topic())
                .setTopicId(topicId);
        topic.partitionData()
                .add(new ProduceRequestData.PartitionProduceData()
                        .setIndex(partition.partition())
                        .setRecords(batch));
        var request = new ProduceRequestData()
                .setAcks((short) (acks == AckLevel.ALL ? -1 : 1))
                .setTimeoutMs(BROKER_TIMEOUT_MS);
        request.topicData().add(topic);
        return request;
    }

    static long[] offsets(ProduceResponseData response, int count) {
        long baseOffset = response.responses()
                .iterator()
                .next()
                .partitionResponses()
                .getFirst()
                .baseOffset();
        return LongStream.range(baseOffset, baseOffset + count).toArray();
    }
}
