package dev.balsa.client.fake;

import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.v1.Appended;
import dev.balsa.proto.v1.PartitionError;
import dev.balsa.proto.v1.PartitionWrite;
import dev.balsa.proto.v1.PartitionWriteResult;
import dev.balsa.proto.v1.ProduceResponse;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/** Responds to conditional appends of one record with the queued errors, and then with success. */
public final class ScriptedAppends {
    private final Queue<PartitionError> errors = new ConcurrentLinkedQueue<>();
    private final Queue<PartitionWrite> received = new ConcurrentLinkedQueue<>();

    ScriptedAppends() {}

    public void fail(ErrorReason reason, Map<String, String> metadata) {
        errors.add(PartitionError.newBuilder()
                .setReason(reason.name())
                .setCode(reason.code().value())
                .setDefinitelyNotWritten(reason.isDefinite())
                .putAllMetadata(metadata)
                .build());
    }

    public List<PartitionWrite> received() {
        return List.copyOf(received);
    }

    ProduceResponse respond(PartitionWrite write) {
        received.add(write);
        PartitionError error = errors.poll();
        PartitionWriteResult.Builder result = PartitionWriteResult.newBuilder();
        return ProduceResponse.newBuilder()
                .addResults(
                        error == null
                                ? result.setAppended(Appended.newBuilder().setLastOffset(write.getExpectedEndOffset()))
                                : result.setError(error))
                .build();
    }
}
