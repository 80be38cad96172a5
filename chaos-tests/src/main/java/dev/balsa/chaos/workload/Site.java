package dev.balsa.chaos.workload;

import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.broker.security.access.Acl;
import dev.balsa.chaos.coverage.Invariant;
import dev.balsa.client.TopicPartition;
import dev.balsa.mirror.MirrorException;
import dev.balsa.mirror.Source;
import dev.balsa.proto.v1.AddPartitionsRequest;
import dev.balsa.proto.v1.CreateAclsRequest;
import dev.balsa.proto.v1.CreateTopicRequest;
import dev.balsa.proto.v1.DeleteAclsRequest;
import dev.balsa.proto.v1.DeleteRecordsRequest;
import dev.balsa.proto.v1.DeleteTopicRequest;
import dev.balsa.proto.v1.PartitionServiceGrpc;
import dev.balsa.proto.v1.SecurityServiceGrpc;
import dev.balsa.proto.v1.TopicServiceGrpc;
import io.grpc.MethodDescriptor;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** One of the two clusters of a migration, as its operator and its applications use it. */
public final class Site {
    private static final long RETRY_MS = 100;
    private static final long MAX_RETRY_MS = 30_000;

    final String name;
    final Supplier<TaskProcess> processes;

    /** Sends each request once, from a task of the operator's process. */
    final BalsaSource client;

    private final LongConsumer crashBroker;
    private BiConsumer<MetadataImage, MetadataImage> watcher = (_, _) -> {};
    private MetadataImage image = MetadataImage.EMPTY;
    private @Nullable Acl ownChange;
    private int ownChanges;
    private long outageEndMs;

    /**
     * @param processes starts a client process of this cluster
     * @param crashBroker kills a broker, and starts it after so many milliseconds
     */
    public Site(String name, Supplier<TaskProcess> processes, LongConsumer crashBroker, TaskProcess operator) {
        this.name = name;
        this.processes = processes;
        this.crashBroker = crashBroker;
        this.client = new BalsaSource(processes.get(), operator);
    }

    /** Must receive every change of each broker's metadata. */
    public void onImage(MetadataImage latest) {
        if (latest.version() > image.version()) {
            MetadataImage previous = image;
            image = latest;
            watcher.accept(previous, latest);
        }
    }

    /** @param watcher receives the metadata before and after each change */
    void watch(BiConsumer<MetadataImage, MetadataImage> watcher) {
        this.watcher = this.watcher.andThen(watcher);
    }

    @Nullable
    TopicImage topic(String topic) {
        return image.topic(topic);
    }

    Permissions permissions() {
        return new Permissions(image.security().acls());
    }

    <T> T retry(Supplier<T> requests) {
        long deadlineMs = nowMs() + MAX_RETRY_MS;
        while (true) {
            try {
                return requests.get();
            } catch (MirrorException e) {
                if (nowMs() > deadlineMs) {
                    throw Invariant.LIVENESS.violation(name + " does not serve: " + e.getMessage());
                }
                client.caller().sleep(RETRY_MS);
            }
        }
    }

    /** Repeats a change until the metadata shows it, since the repetition of one that took effect may fail. */
    private <Q> void change(MethodDescriptor<Q, ?> method, Q request, BooleanSupplier isDone) {
        client.caller()
                .log(name + ": " + method.getBareMethodName() + " "
                        + request.toString().replaceAll("\\s+", " "));
        var _ = retry(() -> isDone.getAsBoolean() ? request : client.call(method, request));
    }

    void createTopic(String topic, int partitions) {
        var request = CreateTopicRequest.newBuilder().setName(topic).setPartitions(partitions);
        change(TopicServiceGrpc.getCreateTopicMethod(), request.build(), () -> topic(topic) != null);
    }

    void deleteTopic(String topic) {
        TopicImage deleted = topic(topic);
        if (deleted != null) {
            var request = DeleteTopicRequest.newBuilder().setName(topic);
            change(TopicServiceGrpc.getDeleteTopicMethod(), request.build(), () -> image.topic(deleted.id()) == null);
        }
    }

    int partitions(String topic) {
        TopicImage found = topic(topic);
        return found == null ? 0 : found.partitions().size();
    }

    void addPartition(String topic) {
        int count = partitions(topic) + 1;
        var request = AddPartitionsRequest.newBuilder().setName(topic).setPartitions(count);
        change(TopicServiceGrpc.getAddPartitionsMethod(), request.build(), () -> partitions(topic) >= count);
    }

    Source.Bounds bounds(TopicPartition partition) {
        return retry(() ->
                SiteSnapshot.all(client.bounds(List.of(partition))).firstEntry().getValue());
    }

    void deleteRecords(TopicPartition partition, long beforeOffset) {
        var request = DeleteRecordsRequest.newBuilder().setTarget(RawProduce.wire(partition));
        change(
                PartitionServiceGrpc.getDeleteRecordsMethod(),
                request.setBeforeOffset(beforeOffset).build(),
                () -> false);
    }

    void setAcl(Acl acl, boolean exists) {
        ownChange = acl;
        ownChanges++;
        BooleanSupplier isDone = () -> permissions().acls().contains(acl) == exists;
        if (exists) {
            var request = CreateAclsRequest.newBuilder().addAcls(Permissions.wire(acl));
            change(SecurityServiceGrpc.getCreateAclsMethod(), request.build(), isDone);
        } else {
            var request = DeleteAclsRequest.newBuilder().addFilters(Permissions.wire(acl));
            change(SecurityServiceGrpc.getDeleteAclsMethod(), request.build(), isDone);
        }
        ownChange = null;
    }

    /** Whether the operator is changing this ACL. Any other change is a mirror's. */
    boolean isChanging(Acl acl) {
        return acl.equals(ownChange);
    }

    /** Returns how often the operator has changed an ACL. */
    int ownChanges() {
        return ownChanges;
    }

    void crashBroker(long downMs) {
        client.caller().log(name + ": a broker is killed for " + downMs + " ms");
        outageEndMs = Math.max(outageEndMs, nowMs() + downMs);
        crashBroker.accept(downMs);
    }

    /** Returns when the last killed broker starts again. */
    long outageEndMs() {
        return outageEndMs;
    }

    long nowMs() {
        return client.caller().scheduler().nowMs();
    }

    @Override
    public String toString() {
        return name;
    }
}
