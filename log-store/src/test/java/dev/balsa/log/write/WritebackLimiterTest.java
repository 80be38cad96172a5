package dev.balsa.log.write;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.log.LogStoreSettings;
import dev.balsa.log.PartitionLog;
import dev.balsa.log.SegmentSettings;
import dev.balsa.log.StoreFixture;
import dev.balsa.log.crash.CrashFs;
import dev.balsa.log.io.FileHandle;
import dev.balsa.log.io.FileIo;
import dev.balsa.log.io.ForwardingFileHandle;
import dev.balsa.log.io.ForwardingFileIo;
import dev.balsa.testing.Copy;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that incremental writeback bounds the dirty data left for a checkpoint. */
class WritebackLimiterTest {
    private static final int GROUPS = 8;
    private static final int ENTRY_BYTES = 16 << 10;
    /** A 2 MiB dirty limit, with files large enough that no checkpoint or roll triggers an fsync. */
    private static final LogStoreSettings LARGE = Copy.of(LogStoreSettings.DEFAULT)
            .with(LogStoreSettings::journalFileBytes, 4 << 20)
            .with(LogStoreSettings::segments, new SegmentSettings(4 << 20, 4 << 10))
            .with(LogStoreSettings::queueBytes, 16L << 20)
            .with(LogStoreSettings::memoryBytes, 4 << 20)
            .with(LogStoreSettings::reserveBytes, 0)
            .build();

    private final List<Path> writebacks = new ArrayList<>();

    @Test
    void writesBackOldestGroupAboveDirtyLimit() throws IOException {
        StoreFixture fixture = new StoreFixture(LARGE, new CrashFs(1), this::recordingWritebacks);
        List<PartitionLog> logs = new ArrayList<>();
        for (long group = 1; group <= GROUPS; group++) {
            logs.add(fixture.create(group));
        }
        for (int index = 1; index <= 15; index++) {
            for (PartitionLog log : logs) {
                fixture.fill(log, index, index, ENTRY_BYTES);
            }
        }
        assertEquals(List.of(), writebacks, "less than 2 MiB");
        for (PartitionLog log : logs) {
            fixture.fill(log, 16, 19, ENTRY_BYTES);
        }
        assertEquals(0, fixture.store().stats().checkpoints());
        assertEquals(List.of(StoreFixture.topic(1), StoreFixture.topic(2)), writebacks);
    }

    @Test
    void syncedBytesDoNotCountAsDirty() throws IOException {
        // The dirty limit is 8 MiB, and a single group is synced every 4 MiB.
        LogStoreSettings settings = Copy.of(LogStoreSettings.DEFAULT)
                .with(LogStoreSettings::journalFileBytes, 4 << 20)
                .with(LogStoreSettings::journalFiles, 16)
                .with(LogStoreSettings::segments, new SegmentSettings(64 << 20, 4 << 10))
                .with(LogStoreSettings::queueBytes, 16L << 20)
                .with(LogStoreSettings::memoryBytes, 4 << 20)
                .with(LogStoreSettings::reserveBytes, 0)
                .build();
        StoreFixture fixture = new StoreFixture(settings, new CrashFs(1), this::recordingWritebacks);
        fixture.fill(fixture.create(1), 1, 1_200, ENTRY_BYTES);
        assertEquals(0, fixture.store().stats().checkpoints());
        assertEquals(List.of(), writebacks);
    }

    private FileIo recordingWritebacks(FileIo disk) {
        return new ForwardingFileIo(disk) {
            @Override
            protected FileHandle wrap(Path path, FileHandle file) {
                return new ForwardingFileHandle(file) {
                    @Override
                    public void startWriteback() {
                        writebacks.add(path.getParent());
                    }
                };
            }
        };
    }
}
