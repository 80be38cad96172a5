package dev.balsa.cli.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.metadata.TransactionMarker;
import dev.balsa.broker.partition.state.MarkerPayload;
import dev.balsa.cli.ExitCode;
import dev.balsa.common.record.ProducerStamp;
import dev.balsa.common.record.RecordBatchBuilder;
import dev.balsa.log.DataDirectory;
import dev.balsa.log.LogStoreSettings;
import dev.balsa.log.SegmentSettings;
import dev.balsa.log.entry.ControlKinds;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.log.io.NioFileIo;
import dev.balsa.log.io.ReadOnlyFileIo;
import dev.balsa.log.store.JournaledLogStore;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.Persist;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.HardState;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.raft.runtime.GroupDescriptor;
import dev.balsa.raft.runtime.GroupLog;
import dev.balsa.raft.runtime.WriterListener;
import dev.balsa.testing.Copy;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** Runs the commands on the data directory of a closed log store. */
class LogCommandTest {
    private static final int ENTRIES = 300;
    private static final int ENTRY_BYTES = 64 + 1_000;

    @TempDir
    private Path temporary = Path.of("");

    private Path directory = Path.of("");

    private record Run(int exitCode, String output) {}

    private static final class Durable implements WriterListener {
        final CountDownLatch all = new CountDownLatch(1);

        @Override
        public void onDurable(long ticket) {
            if (ticket == ENTRIES) {
                all.countDown();
            }
        }

        @Override
        public void onStored(GroupLog log, long index) {}

        @Override
        public void onFailed(String cause) {
            throw new AssertionError(cause);
        }
    }

    @BeforeEach
    void writeAndCloseStore() throws Exception {
        directory = temporary.resolve("data");
        NioFileIo io = new NioFileIo();
        DataDirectory.format(io, directory, new DataDirectory.Identity("c1", 4, new UUID(1, 2), List.of()));
        LogStoreSettings settings = Copy.of(LogStoreSettings.DEFAULT)
                .with(LogStoreSettings::journalFileBytes, 64 << 10)
                .with(LogStoreSettings::segments, new SegmentSettings(64 << 10, 4 << 10))
                .with(LogStoreSettings::queueBytes, 16L << 20)
                .with(LogStoreSettings::memoryBytes, 1 << 20)
                .with(LogStoreSettings::reserveBytes, 0)
                .build();
        Durable durable = new Durable();
        try (JournaledLogStore store = JournaledLogStore.open(io, directory, settings)) {
            ReplicaId self = new ReplicaId(4, new UUID(1, 2));
            GroupLog log = store.create(List.of(new GroupDescriptor(
                            new RaftGroupId(7),
                            "logs",
                            new UUID(5, 5),
                            0,
                            self,
                            Configuration.ofVoters(List.of(self)))))
                    .getFirst();
            log.recovered();
            var writer = store.openWriter(durable);
            for (int i = 1; i <= ENTRIES; i++) {
                HardState vote = i == 1 ? new HardState(1, self) : null;
                writer.append(log, new Persist(i, 0, vote, List.of(entry(i)), List.of()));
                log.onCommitted(i);
            }
            assertTrue(durable.all.await(60, TimeUnit.SECONDS), "the store is stuck");
        }
    }

    /** A marker entry accepts any payload and consumes no offset. */
    private static Entry entry(long index) {
        if (index == 2) {
            byte[] marker = MarkerPayload.encode(new TransactionMarker(7, (short) 3, 9, false, true));
            return EntryFrame.control(ControlKinds.MARKER, index, 1, 0, 1_000 + index, marker);
        }
        return EntryFrame.control(ControlKinds.MARKER, index, 1, 0, 1_000 + index, new byte[ENTRY_BYTES - 64]);
    }

    private Run run(String... arguments) {
        StringWriter output = new StringWriter();
        int exitCode = new CommandLine(new LogCommand())
                .setOut(new PrintWriter(output))
                .setErr(new PrintWriter(output))
                .execute(arguments);
        return new Run(exitCode, output.toString());
    }

    /** The checksum and modification time of every file. */
    private Map<Path, String> fingerprint() throws IOException {
        Map<Path, String> fingerprint = new TreeMap<>();
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.toList()) {
                FileTime changed = Files.getLastModifiedTime(file);
                CRC32C crc = new CRC32C();
                if (Files.isRegularFile(file)) {
                    crc.update(Files.readAllBytes(file));
                }
                fingerprint.put(file, changed + " " + HexFormat.of().toHexDigits(crc.getValue()));
            }
        }
        return fingerprint;
    }

    @Test
    void readsAFormerReplicaOnlyOutsideTheTopics() throws IOException {
        Path current = directory.resolve("topics/logs-0");
        assertNotEquals(0, run("dump", "--records", current.toString()).exitCode());

        Path orphan = Files.move(current, temporary.resolve("logs-0"));

        assertEquals(0, run("dump", "--records", orphan.toString()).exitCode());
        assertNotEquals(0, run("verify", orphan.toString()).exitCode());
    }

    @Test
    void reportsALostJournal() throws IOException {
        Files.move(directory.resolve("balsa.journals.1"), directory.resolve("balsa.journals.2"));

        assertNotEquals(0, run("verify", directory.toString()).exitCode());
        assertNotEquals(0, run("dump", "--records", directory.toString()).exitCode());
    }

    @Test
    void failsForAPartitionThatIsNotThere() {
        assertNotEquals(
                0,
                run("dump", "--records", "-p", "logs-1", directory.toString()).exitCode());
    }

    @Test
    void printsContentsWithoutModifyingFiles() throws IOException {
        Map<Path, String> before = fingerprint();
        List<Run> runs = new ArrayList<>();
        String path = directory.toString();
        runs.add(run("verify", path));
        runs.add(run("dump", path, "--entries"));
        runs.add(run("index", path, "--rows", "--partition", "logs-0"));
        assertEquals(before, fingerprint());
        runs.forEach(each -> assertEquals(ExitCode.OK, each.exitCode(), each.output()));
        assertTrue(
                runs.getFirst().output().contains("no corruption found"),
                runs.getFirst().output());
        assertTrue(
                runs.getFirst().output().matches("(?s).*up to frame \\d+ are complete; this disk cannot show.*"),
                runs.getFirst().output());
        String dump = runs.get(1).output();
        assertTrue(dump.contains("broker 4 of cluster c1"), dump);
        assertTrue(dump.contains("index 1 term 1 MARKER offset 0"), dump);
        assertTrue(dump.contains("appended 1002 aborts producer 7 epoch 3 transaction 9"), dump);
        assertTrue(dump.contains("checkpoint: frames before"), dump);
        // The write path depends on how many entries were batched.
        boolean isInJournal = dump.contains(" entries: MARKER " + ENTRIES) || dump.contains(" to MARKER " + ENTRIES);
        boolean isInSegment = dump.matches("(?s).* entries in segments: \\d+ to " + ENTRIES + ", .*");
        assertTrue(isInJournal || isInSegment, dump);
    }

    @Test
    void reportsCorruptionWithFailureExitCode() throws IOException {
        Path log = directory.resolve("topics/logs-0/00000000000000000000.log");
        byte[] content = Files.readAllBytes(log);
        content[500] ^= 4;
        Files.write(log, content);
        Run run = run("verify", directory.toString());
        assertEquals(ExitCode.FAILED, run.exitCode());
        assertTrue(run.output().contains("00000000000000000000.log at bytes"), run.output());
        assertTrue(run.output().contains("entries 1 to 1"), run.output());
        assertFalse(run("verify", directory.toString(), "--partition", "others-1")
                .output()
                .contains("at bytes"));
        Run dump = run("dump", directory.toString(), "--entries");
        assertTrue(dump.output().contains("    corrupt: "), dump.output());
    }

    @Test
    void aLostManifestOfCompactedFilesIsReported() throws IOException {
        Path partition = directory.resolve("topics/logs-0");
        // A crash during the first pass leaves such a file.
        Files.createFile(partition.resolve("00000000000000000000-1.compacted"));
        assertEquals(ExitCode.OK, run("verify", directory.toString()).exitCode());

        Files.createFile(partition.resolve("compacted"));
        Run dump = run("dump", directory.toString(), "--records");
        assertEquals(ExitCode.FAILED, dump.exitCode());
        assertTrue(dump.output().contains("lacks compacted records"), dump.output());

        Files.delete(partition.resolve("compacted"));
        Files.move(partition.resolve("00000000000000000000.log"), partition.resolve("00000000000000000009.log"));
        Run verify = run("verify", directory.toString());
        assertTrue(verify.output().contains("compacted: missing"), verify.output());
    }

    @Test
    void readOnlyFileIoRejectsWrites() throws IOException {
        ReadOnlyFileIo io = new ReadOnlyFileIo();
        Path file = directory.resolve("balsa.properties");
        assertThrows(UnsupportedOperationException.class, () -> io.create(directory.resolve("new")));
        assertThrows(UnsupportedOperationException.class, () -> io.delete(file));
        assertThrows(UnsupportedOperationException.class, () -> io.rename(file, directory.resolve("x")));
        assertThrows(UnsupportedOperationException.class, () -> io.tryLock(directory.resolve("balsa.lock")));
        assertThrows(UnsupportedOperationException.class, () -> io.syncDirectory(directory));
        assertThrows(UnsupportedOperationException.class, () -> io.createDirectories(directory));
        try (var handle = io.open(file)) {
            assertThrows(UnsupportedOperationException.class, handle::force);
            assertThrows(UnsupportedOperationException.class, () -> handle.truncate(0));
        }
    }

    @Test
    void recordsAreDumpedFromTheJournalWithoutReplacedOnes() throws Exception {
        LogStoreSettings settings = Copy.of(LogStoreSettings.DEFAULT)
                .with(LogStoreSettings::journalFileBytes, 64 << 10)
                .with(LogStoreSettings::segments, new SegmentSettings(64 << 10, 4 << 10))
                .with(LogStoreSettings::queueBytes, 16L << 20)
                .with(LogStoreSettings::memoryBytes, 1 << 20)
                .with(LogStoreSettings::reserveBytes, 0)
                .build();
        try (JournaledLogStore store = JournaledLogStore.open(new NioFileIo(), directory, settings)) {
            GroupLog log = store.groups().getFirst();
            var writer = store.openWriter(new Durable());
            writer.append(log, new Persist(1, 0, null, List.of(data(1, "replaced")), List.of()));
            writer.append(
                    log, new Persist(2, ENTRIES + 1, new HardState(2, null), List.of(data(2, "a\tb")), List.of()));
        }
        assertEquals(
                new Run(0, "logs-0\t0\t\\N\ta\\x09b" + System.lineSeparator()),
                run("dump", directory.toString(), "--records"));
    }

    private static Entry data(int term, String value) {
        RecordBatchBuilder batch = new RecordBatchBuilder(256);
        batch.append(1_000, null, StandardCharsets.UTF_8.encode(value), List.of());
        return EntryFrame.data(ENTRIES + 1, term, 0, 1, 2_000, 1_000, batch.build(ProducerStamp.NONE));
    }
}
