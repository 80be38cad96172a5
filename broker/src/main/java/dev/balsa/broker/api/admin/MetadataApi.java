package dev.balsa.broker.api.admin;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.access.Access;
import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.api.intercept.InjectedError;
import dev.balsa.broker.api.intercept.InterceptedRequest.Operation;
import dev.balsa.broker.api.intercept.Interception;
import dev.balsa.broker.api.routing.KnownLeaders;
import dev.balsa.broker.api.routing.TopicAutoCreation;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.error.LeaderAndEpoch;
import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.metadata.PartitionImage;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.raft.RaftGroupId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** This broker's view of brokers, topics and leaders. It is served from memory and may be stale. */
public final class MetadataApi {
    private static final int MAX_AUTO_CREATED_TOPICS = 20_000;
    private static final int MIN_PACED_PARTITIONS = 500;

    /**
     * @param alive as the controller last reported
     * @param hasFailedOver see {@link KnownLeaders#hasFailedOver}
     */
    public record Broker(BrokerRegistration registration, boolean alive, boolean hasFailedOver) {}
    /**
     * @param controllerId the active controller, or -1 if unknown
     * @param version the applied index of the metadata log
     * @param errors by name, the requested topics that the principal may not describe
     */
    public record View(
            int controllerId,
            long version,
            List<Broker> brokers,
            List<TopicImage> topics,
            Map<String, Failure> errors) {}

    private final MetadataSource metadata;
    private final KnownLeaders leaders;
    private final IntPredicate isAlive;
    private final TopicAutoCreation autoCreation;
    private final AccessControl accessControl;
    private final Interception interception;
    private final MetadataPacer pacer;

    public MetadataApi(
            MetadataSource metadata,
            KnownLeaders leaders,
            IntPredicate isAlive,
            TopicAutoCreation autoCreation,
            AccessControl accessControl,
            Interception interception,
            MetadataPacer pacer) {
        this.pacer = pacer;
        this.interception = interception;
        this.accessControl = accessControl;
        this.autoCreation = autoCreation;
        this.metadata = metadata;
        this.leaders = leaders;
        this.isAlive = isAlive;
    }

    /**
     * Creates the unknown ones of a producer's topics, if automatic creation is enabled.
     *
     * @return by name, the errors that asking again will not resolve
     */
    public CompletableFuture<Map<String, Failure>> autoCreate(RequestContext context, List<String> topicNames) {
        return accessControl.serve(context, access -> {
            Failures.checkRange("the number of topics to create", topicNames.size(), 0, MAX_AUTO_CREATED_TOPICS);
            List<String> allowed = new ArrayList<>();
            Map<String, Failure> permanent = new TreeMap<>();
            for (String name : topicNames) {
                boolean wouldCreate = !autoCreation.equals(TopicAutoCreation.DISABLED)
                        && access.mayDescribeTopic(name)
                        && metadata.image().topic(name) == null;
                Failure denial = wouldCreate ? access.denial(AclOperation.CREATE, access.creationResource(name)) : null;
                if (denial != null) {
                    permanent.put(name, denial);
                } else if (access.mayCreateTopic(name) && access.mayDescribeTopic(name)) {
                    allowed.add(name);
                }
            }
            return autoCreation.ensure(access, allowed).thenApply(failures -> {
                permanent.putAll(failures);
                permanent.values().removeIf(failure -> failure.reason().isRetriable());
                return permanent;
            });
        });
    }

    /** Returns whether the broker is alive, and its leaderships have not failed over. */
    public boolean isServing(int brokerId) {
        return isAlive.test(brokerId) && !leaders.hasFailedOver(brokerId);
    }

    /** @param topicNames the topics to include, skipping unknown ones; empty for all except internal topics */
    public View describe(RequestContext context, List<String> topicNames) throws FailureException {
        Access access = accessControl.of(context);
        Map<String, Failure> errors = new TreeMap<>();
        // Clients name the empty or an internal topic to get a response without topics.
        topicNames.stream()
                .filter(name -> !name.isEmpty() && !TopicName.isInternal(name))
                .forEach(name ->
                        errors.computeIfAbsent(name, _ -> access.denial(AclOperation.DESCRIBE, Resource.topic(name))));
        MetadataImage image = metadata.image();
        Stream<TopicImage> topics = topicNames.isEmpty()
                ? image.topics().values().stream().filter(topic -> !TopicName.isInternal(topic.name()))
                : topicNames.stream().distinct().flatMap(name -> Stream.ofNullable(image.topic(name)));
        topicNames.stream()
                .distinct()
                .flatMap(name -> Stream.ofNullable(image.topic(name)))
                .forEach(leaders::onRequested);
        List<Broker> brokers = image.brokers().values().stream()
                .map(broker -> new Broker(broker, isAlive.test(broker.id()), leaders.hasFailedOver(broker.id())))
                .toList();
        return new View(
                leaders.leader(RaftGroupId.METADATA).leaderId(),
                image.version(),
                brokers,
                topics.filter(topic -> access.mayDescribeTopic(topic.name())).toList(),
                errors);
    }

    /** Puts an injected error into a metadata response, or throws it. */
    public interface ErrorInjection<T> {
        T apply(T response, InjectedError error) throws FailureException;
    }

    /**
     * Runs a front end's handler of a client's metadata request, subject to pacing or to request faults.
     *
     * @param topicNames as for {@link #describe}
     */
    public <T> CompletableFuture<T> serve(
            RequestContext context,
            Supplier<List<String>> topicNames,
            Futures.Start<T> handler,
            ErrorInjection<T> injection) {
        if (!interception.isEnabled()) {
            return isLarge(topicNames.get()) ? pacer.serve(context, handler) : Futures.attempt(handler);
        }
        Interception.Call call = interception.begin(context, Operation.METADATA, topicNames.get(), "", "", 0);
        return call.onRequest(List.of())
                .thenCompose(before -> Futures.attempt(handler)
                        .thenCompose(response -> (before.failure() == null
                                        ? call.onResponse(List.of())
                                        : CompletableFuture.completedFuture(before))
                                .thenCompose(error -> Futures.of(() -> injection.apply(response, error)))));
    }

    private boolean isLarge(List<String> topicNames) {
        MetadataImage image = metadata.image();
        Stream<TopicImage> topics = topicNames.isEmpty()
                ? image.topics().values().stream()
                : topicNames.stream().flatMap(name -> Stream.ofNullable(image.topic(name)));
        return topics.mapToLong(topic -> topic.partitions().size()).sum() >= MIN_PACED_PARTITIONS;
    }

    /** As {@link #describe}, without visiting any topic. */
    public View describeBrokers(RequestContext context) throws FailureException {
        return describe(context, List.of(""));
    }

    /** Resolves a topic id for a front end. Authorizes nothing, so the result must not reach the client. */
    public @Nullable TopicImage topic(UUID id) {
        return metadata.image().topic(id);
    }

    /** Like {@link #topic(UUID)}, by name. */
    public @Nullable TopicImage topic(String name) {
        return metadata.image().topic(name);
    }

    public @Nullable BrokerRegistration broker(int brokerId) {
        return metadata.image().broker(brokerId);
    }

    /** Whether a broker's last report of a divergence would hold up its decommission. */
    public boolean divergenceBlocksRemoval(int brokerId) {
        return metadata.image().membership().divergences().blocksRemoval(brokerId);
    }

    /** The active controller, or -1 if it is unknown. */
    public int controllerId() {
        return leaders.leader(RaftGroupId.METADATA).leaderId();
    }

    /** Returns the last known leader of a partition; see {@link LeaderAndEpoch#isKnown}. */
    public LeaderAndEpoch leader(PartitionImage partition) {
        return leaders.leader(partition.group());
    }

    /** See {@link KnownLeaders#inSync}. */
    public List<Integer> inSync(PartitionImage partition) {
        return leaders.inSync(partition);
    }

    /** Whether this broker has a connection to another, which it notices sooner than {@link Broker#alive}. */
    public boolean isConnected(int brokerId) {
        return leaders.isReachable(brokerId);
    }

    /** Whether this broker reaches neither most nodes nor an active controller, so that it may miss elections. */
    public boolean isCutOff() {
        return !isConnected(controllerId()) && leaders.isInMinority();
    }
}
