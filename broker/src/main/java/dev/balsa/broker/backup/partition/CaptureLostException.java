package dev.balsa.broker.backup.partition;

import dev.balsa.broker.metadata.PartitionId;
import java.io.IOException;

/** A captured partition can no longer be uploaded from this broker, so the backup needs a new cut. */
final class CaptureLostException extends IOException {
    CaptureLostException(PartitionId partition, String reason) {
        super("the capture of " + partition + " is lost: " + reason);
    }
}
