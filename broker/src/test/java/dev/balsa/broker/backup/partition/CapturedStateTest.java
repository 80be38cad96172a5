package dev.balsa.broker.backup.partition;

import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;
import dev.balsa.broker.partition.state.PartitionSnapshotCodec;
import dev.balsa.broker.partition.state.ProducerRow;
import dev.balsa.broker.partition.state.SavedState;
import dev.balsa.broker.partition.state.StateRow;
import dev.balsa.proto.internal.v1.PartitionBackup;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

class CapturedStateTest {
    @Test
    void rejectsABackupThatHasProducerRows() throws IOException {
        var state = new SavedState(2, List.of(StateRow.of(ProducerRow.TAG, 7, new byte[] {-1})));
        PartitionBackup backup = PartitionBackup.newBuilder()
                .setState(ByteString.readFrom(PartitionSnapshotCodec.encode(state)))
                .build();

        assertThrows(IOException.class, () -> CapturedState.decode(backup));
    }
}
