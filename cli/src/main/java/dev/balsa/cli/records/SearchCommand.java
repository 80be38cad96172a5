package dev.balsa.cli.records;

import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.Connection;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Terminal;
import dev.balsa.cli.Units;
import dev.balsa.client.Headers;
import dev.balsa.client.IsolationLevel;
import dev.balsa.client.TimestampType;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.RecordSearch;
import dev.balsa.client.consumer.BalsaConsumer;
import dev.balsa.client.consumer.ConsumerRecord;
import dev.balsa.client.serialization.ByteArrayDeserializer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "search",
        description = {
            "Prints the records of a topic that meet all conditions. The brokers scan the partitions.",
            "Each line has the partition, the offset, the key and the value."
        },
        footer = {
            "",
            "Examples:",
            "  balsa search orders o-4711",
            "  balsa search orders -k customer-7 --from -2h -o json"
        })
public final class SearchCommand implements Callable<Integer> {
    private static final long PROGRESS_NANOS = TimeUnit.SECONDS.toNanos(2);
    private static final Duration READ_TIMEOUT = Duration.ofMinutes(1);
    private static final int STEP_MATCHES = 100;

    @Mixin
    private Terminal terminal = new Terminal();

    @Mixin
    private Connection connection = new Connection();

    @Parameters(index = "0", paramLabel = "TOPIC", description = "Name of the topic.")
    private String topic = "";

    @Parameters(index = "1", arity = "0..1", paramLabel = "TEXT", description = "Occurs in the key, value or headers.")
    private String text = "";

    @Option(
            names = {"-i", "--ignore-case"},
            description = "Ignore the case of ASCII letters in TEXT.")
    private boolean ignoreCase;

    @Option(
            names = {"-k", "--record-key"},
            paramLabel = "KEY",
            description = "The whole key.")
    private @Nullable String key;

    @Option(names = "--from", paramLabel = "TIME", description = "The lowest timestamp: -15m, or @TIME in ISO-8601.")
    private @Nullable String from;

    @Option(names = "--to", paramLabel = "TIME", description = "The highest timestamp.")
    private @Nullable String to;

    @Option(
            names = "--isolation-level",
            paramLabel = "LEVEL",
            description = "read_uncommitted (default), or read_committed to omit open and aborted transactions.")
    private IsolationLevel isolation = IsolationLevel.READ_UNCOMMITTED;

    @Option(
            names = {"-n", "--max-records"},
            paramLabel = "N",
            description = "Stop after N matches.")
    private long maxRecords = Long.MAX_VALUE;

    /** Reads the records of which a search returns only the beginning. */
    private @Nullable BalsaConsumer<byte[], byte[]> consumer;

    @Override
    public Integer call() throws IOException {
        var filter = new RecordSearch.Filter(
                key == null ? null : key.getBytes(StandardCharsets.UTF_8), text, ignoreCase, time(from), time(to));
        RecordPrinter out =
                new RecordPrinter(terminal.isJson() ? null : RecordFormat.parse("%p\\t%o\\t%k\\t%v\\n", ""));
        Map<String, String> options = connection.connect(terminal);
        try (BalsaAdmin admin = new BalsaAdmin(options)) {
            RecordSearch search = admin.search(topic, filter, isolation);
            long matches = 0;
            long reportedNanos = System.nanoTime();
            while (!search.isComplete() && matches < maxRecords) {
                for (RecordSearch.Match match : search.next((int) Math.min(STEP_MATCHES, maxRecords - matches))) {
                    ConsumerRecord<byte[], byte[]> record = match.truncated() ? read(match, options) : record(match);
                    // Compaction may have removed the match meanwhile.
                    if (record.offset() == match.offset()) {
                        out.print(record);
                        matches++;
                    }
                }
                out.flush();
                if (!search.isComplete() && System.nanoTime() - reportedNanos >= PROGRESS_NANOS) {
                    reportedNanos = System.nanoTime();
                    terminal.progress(
                            search.scannedOffsets() + " offsets scanned, " + search.remainingOffsets() + " left");
                }
            }
            terminal.progress(matches + " found in " + search.scannedOffsets() + " offsets");
        } finally {
            if (consumer != null) {
                consumer.close();
            }
        }
        return ExitCode.OK;
    }

    private static @Nullable Instant time(@Nullable String text) {
        if (text == null) {
            return null;
        }
        if ((text.startsWith("@") || Units.isTimeAgo(text))
                && StartPosition.parse(text) instanceof StartPosition.Time(Instant time)) {
            return time;
        }
        throw new CommandFailure(ExitCode.USAGE, "'" + text + "' is not a time", "-15m or @2026-03-01T00:00:00Z");
    }

    private ConsumerRecord<byte[], byte[]> record(RecordSearch.Match match) {
        return new ConsumerRecord<>(
                topic,
                match.partition(),
                match.offset(),
                match.timestampMs(),
                TimestampType.NO_TIMESTAMP_TYPE,
                ConsumerRecord.NULL_SIZE,
                ConsumerRecord.NULL_SIZE,
                match.key(),
                match.value(),
                new Headers(match.headers()),
                Optional.empty());
    }

    private ConsumerRecord<byte[], byte[]> read(RecordSearch.Match match, Map<String, String> options) {
        if (consumer == null) {
            Map<String, String> single = new HashMap<>(options);
            single.putAll(Map.of(
                    "enable.auto.commit",
                    "false",
                    "auto.offset.reset",
                    "earliest",
                    "isolation.level",
                    "read_uncommitted",
                    "max.partition.fetch.bytes",
                    "1024"));
            consumer = new BalsaConsumer<>(single, new ByteArrayDeserializer(), new ByteArrayDeserializer());
        }
        TopicPartition partition = new TopicPartition(topic, match.partition());
        consumer.assign(List.of(partition));
        consumer.seek(partition, match.offset());
        var records = consumer.poll(READ_TIMEOUT).iterator();
        if (!records.hasNext()) {
            throw new CommandFailure(
                    ExitCode.UNAVAILABLE,
                    "the match at offset " + match.offset() + " of " + partition + " is unavailable or was deleted",
                    "balsa cluster health, then search again");
        }
        return records.next();
    }
}
