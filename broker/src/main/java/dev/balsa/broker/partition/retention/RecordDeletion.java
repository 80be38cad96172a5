package dev.balsa.broker.partition.retention;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.partition.common.Callbacks;
import dev.balsa.broker.partition.fetch.ReadPath;
import dev.balsa.log.entry.ControlKinds;
import dev.balsa.log.entry.ControlPayload;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/**
 * Implements DeleteRecords by advancing the log start offset. Responds once that is committed and visible to reads.
 * Event loop only.
 */
public final class RecordDeletion {
    /** Sentinel offset that deletes all committed records. */
    static final long HIGH_WATERMARK = -1;

    private final ReadPath reads;
    private final ControlPath control;

    public RecordDeletion(ReadPath reads, ControlPath control) {
        this.reads = reads;
        this.control = control;
    }

    /**
     * @param beforeOffset exclusive; has no effect at or below the log start offset
     * @param done receives the resulting log start offset
     */
    public void delete(long beforeOffset, LongConsumer done, Consumer<Failure> failed) {
        reads.whenReadable(() -> advanceStart(beforeOffset, done, failed), failed);
    }

    private void advanceStart(long beforeOffset, LongConsumer done, Consumer<Failure> failed) {
        Failure rejection = reads.checkDeletable(beforeOffset == HIGH_WATERMARK ? reads.highWatermark() : beforeOffset);
        if (rejection != null) {
            Callbacks.complete(failed, rejection);
            return;
        }
        long startOffset = beforeOffset == HIGH_WATERMARK ? reads.highWatermark() : beforeOffset;
        // Other replicas may still have the records that this one has lost.
        if (startOffset <= reads.startOffset() && !reads.startsLate()) {
            Callbacks.run(() -> done.accept(reads.startOffset()));
            return;
        }
        control.append(ControlKinds.LOG_START, ControlPayload.logStart(startOffset), new ControlPath.Callback() {
            @Override
            public void onCommitted() {
                Callbacks.run(() -> done.accept(reads.startOffset()));
            }

            @Override
            public void onFailure(Failure failure) {
                Callbacks.complete(failed, failure);
            }
        });
    }
}
