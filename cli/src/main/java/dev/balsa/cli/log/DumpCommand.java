package dev.balsa.cli.log;

import dev.balsa.broker.metadata.TopicName;
import dev.balsa.broker.metadata.TransactionMarker;
import dev.balsa.broker.partition.state.MarkerPayload;
import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Json;
import dev.balsa.cli.Terminal;
import dev.balsa.cli.records.RecordJson;
import dev.balsa.client.Header;
import dev.balsa.common.compression.Decompressor;
import dev.balsa.common.record.BatchRecord;
import dev.balsa.common.record.InvalidBatchException;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.common.record.RecordReader;
import dev.balsa.log.CompactedFile;
import dev.balsa.log.CompactedPrefix;
import dev.balsa.log.compaction.PrefixInspection;
import dev.balsa.log.entry.CorruptEntryException;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.log.entry.EntryHeader;
import dev.balsa.log.entry.StoredEntry;
import dev.balsa.log.journal.JournalInspection;
import dev.balsa.log.segment.SegmentInspection;
import dev.balsa.log.store.StoreInspection;
import dev.balsa.log.store.StoreInspection.Replica;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryKind;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "dump",
        description = {
            "Prints the journal's frames and records, and the segments of each partition.",
            "Entries after the last checkpoint are in the journal; --records includes them.",
            "With --records, DIR can also be the directory of a former replica in orphans/."
        },
        footer = {"", "Example:", "  balsa log dump /var/lib/balsa --partition logs-0 --entries"})
final class DumpCommand implements Callable<Integer> {

    private static final int MAX_BUFFERED_CHARS = 64 << 10;

    @Mixin
    private Terminal terminal = new Terminal();

    @Mixin
    private InspectedDirectory directory = new InspectedDirectory();

    @Option(names = "--entries", description = "Also print every entry of every segment.")
    private boolean entries;

    @Option(
            names = "--records",
            description =
                    "Print only records, including uncommitted ones: partition, offset, key and value, separated by tabs. Bytes that are not printable ASCII appear as \\xNN. Internal topics need --partition.")
    private boolean records;

    private final List<String> lostManifests = new ArrayList<>();
    private final List<String> lostJournals = new ArrayList<>();

    @Override
    public Integer call() throws IOException {
        if (records) {
            directory.forEach(this::show, orphan -> orphan.batches(batch -> records(orphan.name(), batch)));
        } else {
            directory.forEach(this::show);
        }
        if (!lostJournals.isEmpty()) {
            throw new CommandFailure(
                    ExitCode.FAILED,
                    "the output may lack replicas: " + String.join("; ", lostJournals),
                    "put the files back, or dump the directory of another broker");
        }
        if (!lostManifests.isEmpty()) {
            throw new CommandFailure(
                    ExitCode.FAILED,
                    "the output lacks compacted records: " + String.join(", ", lostManifests),
                    "dump the partition on another broker");
        }
        return ExitCode.OK;
    }

    private void show(StoreInspection store) throws IOException {
        lostJournals.addAll(store.lostJournals());
        if (records) {
            for (Replica replica : directory.replicas(store)) {
                if (!directory.isUnfiltered()
                        || !TopicName.isInternal(replica.name().replaceFirst("-[0-9]+$", ""))) {
                    records(store, replica);
                }
            }
            return;
        }
        if (directory.isUnfiltered()) {
            identity(store);
            for (int number = 0; number < store.journals().size(); number++) {
                String name = store.journalName(number);
                print("journal", Json.of("name", name), name + ":");
                journal(store.journals().get(number));
            }
        }
        for (Replica replica : directory.replicas(store)) {
            partition(store, replica);
        }
    }

    private void print(String type, Object fields, String text) {
        if (terminal.isJson()) {
            terminal.json(Json.object(Json.of("type", type), fields));
        } else {
            terminal.line(text);
        }
    }

    private void corrupt(Exception problem) {
        print("corruption", Json.of("message", problem.getMessage()), "    corrupt: " + problem.getMessage());
    }

    private void identity(StoreInspection store) {
        var identity = store.identity();
        print(
                "identity",
                identity,
                "broker " + identity.brokerId() + " of cluster " + identity.clusterId() + ", incarnation "
                        + identity.incarnation()
                        + (identity.directories().size() == 1
                                ? ""
                                : ", directory " + identity.directory() + " of "
                                        + identity.directories().size()));
    }

    private void journal(JournalInspection journal) throws IOException {
        for (JournalInspection.FileContent file : journal.files()) {
            print(
                    "journal_file",
                    file,
                    file.name() + ": " + file.blocks() + " blocks, " + file.frames() + " frames, "
                            + file.intact() + " blocks intact, " + file.stale() + " stale, " + file.corrupt()
                            + " corrupt");
        }
        journal.frames((frame, records) -> {
            print(
                    "frame",
                    frame,
                    "frame " + frame.lsn() + " in " + frame.file() + " block " + frame.firstBlock() + ", "
                            + frame.blocks() + " blocks, durable LSN " + frame.durableLsn()
                            + (frame.isProven() ? "" : ", not proven durable"));
            records.forEach(record -> print(
                    "journal_record",
                    Json.of("description", JournalRecordFormat.of(record)),
                    "  " + JournalRecordFormat.of(record)));
        });
    }

    private void partition(StoreInspection store, Replica replica) throws IOException {
        print(
                "partition",
                Json.of("name", replica.name(), "checkpoint", replica.position(), "since_lsn", replica.sinceLsn()),
                replica.name() + " (" + replica.group() + "): checkpoint at index "
                        + replica.position().lastIndex() + ", offset "
                        + replica.position().nextOffset()
                        + ", journal replay from frame " + replica.sinceLsn());
        compacted(store.compacted(replica));
        try (SegmentInspection segments = store.segments(replica)) {
            for (SegmentInspection.Segment segment : segments.segments()) {
                segment(segments, segment);
            }
        }
    }

    private void compacted(PrefixInspection compacted) throws IOException {
        CompactedPrefix prefix = compacted.prefix();
        compacted
                .manifestProblem()
                .ifPresent(problem -> print("corruption", Json.of("message", problem), "  " + problem));
        if (prefix.endOffset() > 0) {
            print(
                    "compacted_prefix",
                    prefix,
                    "  compacted from offset " + prefix.startOffset() + " to " + prefix.endOffset() + ", clean to "
                            + prefix.cleanOffset() + ", tombstones removed before " + prefix.tombstoneOffset());
        }
        for (CompactedFile file : prefix.files()) {
            print(
                    "compacted_file",
                    Json.object(Json.of("name", file.name()), file),
                    "  " + file.name() + ": " + file.sizeBytes() + " bytes, offsets " + file.baseOffset() + " to "
                            + (file.nextOffset() - 1));
            if (entries && !terminal.hasOutputFailed()) {
                try {
                    compacted.batches(file, this::compactedBatch);
                } catch (CorruptEntryException | NoSuchFileException e) {
                    corrupt(e);
                }
            }
        }
    }

    private void compactedBatch(StoredEntry batch) throws IOException {
        EntryHeader header = batch.header();
        try {
            print(
                    "compacted_batch",
                    header,
                    "    offsets " + header.baseOffset() + " to " + (header.nextOffset() - 1) + " term "
                            + header.term()
                            + " records " + RecordBatch.of(batch.payload()).recordCount() + " bytes "
                            + header.lengthBytes()
                            + " appended " + header.appendTimeMs());
        } catch (InvalidBatchException e) {
            throw new CorruptEntryException("the batch at offset " + header.baseOffset() + ": " + e.getMessage());
        }
    }

    private void segment(SegmentInspection segments, SegmentInspection.Segment segment) throws IOException {
        var prefix = segment.prefix();
        print(
                "segment",
                Json.of(
                        "file",
                        segment.file(),
                        "size_bytes",
                        segment.sizeBytes(),
                        "checkpointed_bytes",
                        segment.countedBytes(),
                        "corrupt_header",
                        prefix == null),
                "  " + segment.file().getFileName() + ": " + segment.countedBytes() + " of "
                        + segment.sizeBytes() + " bytes checkpointed, "
                        + (prefix == null ? "corrupt header" : "starts after " + prefix.previous()));
        if (!entries || segment.countedBytes() == 0 || terminal.hasOutputFailed()) {
            return;
        }
        try {
            segments.entries(segment, (entry, position) -> entry(entry, position));
        } catch (CorruptEntryException e) {
            corrupt(e);
        }
    }

    private void entry(Entry stored, long position) {
        EntryHeader entry = EntryFrame.header(stored);
        int recordCount = EntryFrame.recordCount(stored);
        print(
                "entry",
                Json.object(
                        Json.of("kind", EntryKindNames.of(entry.kind())),
                        entry,
                        Json.of(
                                "record_count",
                                recordCount,
                                "position",
                                position,
                                "marker",
                                MarkerPayload.decode(stored))),
                "    byte " + position + ": index " + entry.index() + " term " + entry.term() + " "
                        + EntryKindNames.of(entry.kind()) + " offset " + entry.baseOffset() + " records "
                        + recordCount
                        + (recordCount < entry.offsetCount() ? " in " + entry.offsetCount() + " offsets" : "")
                        + " bytes "
                        + entry.lengthBytes() + " appended " + entry.appendTimeMs()
                        + marker(MarkerPayload.decode(stored)));
    }

    private static String marker(@Nullable TransactionMarker marker) {
        return marker == null
                ? ""
                : (marker.isCommit() ? " commits" : " aborts") + " producer " + marker.producerId() + " epoch "
                        + marker.producerEpoch() + " transaction " + marker.transactionNumber();
    }

    private void records(StoreInspection store, Replica replica) throws IOException {
        PrefixInspection compacted = store.compacted(replica);
        compacted.manifestProblem().ifPresent(lostManifests::add);
        for (CompactedFile file : compacted.prefix().files()) {
            compacted.batches(file, batch -> records(replica.name(), batch));
        }
        store.entries(replica, entry -> {
            if (EntryFrame.baseOffset(entry) >= compacted.prefix().endOffset()) {
                records(replica.name(), StoredEntry.of(entry));
            }
        });
    }

    private void records(String partition, StoredEntry entry) throws IOException {
        if (entry.header().kind() != EntryKind.DATA || entry.header().isGap() || terminal.hasOutputFailed()) {
            return;
        }
        try {
            RecordReader reader =
                    RecordBatch.of(entry.payload()).records(new Decompressor(), RecordBatch.MAX_PAYLOAD_BYTES);
            while (reader.hasNext()) {
                BatchRecord record = reader.next();
                if (terminal.isJson()) {
                    printJson(partition, record);
                    continue;
                }
                terminal.out().print(partition + "\t" + record.offset());
                printField(record.key());
                printField(record.value());
                terminal.line("");
            }
        } catch (InvalidBatchException e) {
            throw new IOException(
                    "Corrupt record batch in " + partition + " at index "
                            + entry.header().index() + ": " + e.getMessage(),
                    e);
        }
    }

    private void printJson(String partition, BatchRecord record) throws IOException {
        int hyphen = partition.lastIndexOf('-');
        List<Header> headers = record.headers().stream()
                .map(header -> new Header(header.key(), bytes(header.value())))
                .toList();
        new RecordJson(
                        partition.substring(0, hyphen),
                        Integer.parseInt(partition.substring(hyphen + 1)),
                        record.offset(),
                        record.timestampMs(),
                        bytes(record.key()),
                        bytes(record.value()),
                        headers)
                .write(terminal.out());
    }

    private static byte @Nullable [] bytes(@Nullable ByteBuffer buffer) {
        if (buffer == null) {
            return null;
        }
        byte[] bytes = new byte[buffer.remaining()];
        buffer.get(buffer.position(), bytes);
        return bytes;
    }

    /** Lossless, so that binary records can be produced again. Null is {@code \N}. */
    private void printField(@Nullable ByteBuffer bytes) {
        if (bytes == null) {
            terminal.out().print("\t\\N");
            return;
        }
        StringBuilder text = new StringBuilder("\t");
        for (int i = bytes.position(); i < bytes.limit(); i++) {
            if (text.length() >= MAX_BUFFERED_CHARS) {
                terminal.out().print(text);
                text.setLength(0);
            }
            byte next = bytes.get(i);
            if (next >= ' ' && next <= '~' && next != '\\') {
                text.append((char) next);
            } else {
                text.append("\\x").append(HexFormat.of().toHexDigits(next));
            }
        }
        terminal.out().print(text);
    }
}
