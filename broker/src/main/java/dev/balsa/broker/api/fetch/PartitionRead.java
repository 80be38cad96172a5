package dev.balsa.broker.api.fetch;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.partition.PartitionReplica;
import dev.balsa.broker.partition.fetch.Isolation;
import dev.balsa.broker.partition.fetch.ReadOutcome;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** One read of one partition of a fetch. Only one thread uses it at a time. */
final class PartitionRead {
    final FetchApi.Partition request;
    /** Tells {@link WatchedPartitions} whether the partition has changed since the read began. */
    final long version;

    @Nullable
    PartitionReplica replica;

    @Nullable
    Failure failure;

    ReadOutcome.@Nullable Found found;

    /** Whether the leader has been confirmed during this fetch, so that it needs no lease. */
    boolean isConfirmed;

    PartitionRead(FetchApi.Partition request, long version) {
        this.request = request;
        this.version = version;
    }

    long sizeBytes() {
        return found == null ? 0 : found.sizeBytes();
    }

    /** Whether the read has returned records, or passed aborted or compacted ones. */
    boolean hasAdvanced() {
        return found != null && found.nextOffset() > request.offset();
    }

    boolean endsLongPoll(Isolation isolation) {
        return failure != null || (found != null && found.endsLongPoll(request.offset(), isolation));
    }

    /** Whether repeating the read would yield nothing until the partition changes. */
    boolean isIdle(Isolation isolation) {
        return found != null && !found.hasBatches() && !endsLongPoll(isolation) && download() == null;
    }

    /** See {@link ReadOutcome.Found#download}. */
    @Nullable
    CompletableFuture<?> download() {
        return found == null ? null : found.download();
    }

    void discardBatches() {
        if (found != null && found.hasBatches()) {
            found.memory().close();
            found = found.withoutBatches(request.offset());
        }
    }
}
