package dev.balsa.cli.records;

import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.Connection;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Terminal;
import dev.balsa.client.IsolationLevel;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.consumer.BalsaConsumer;
import dev.balsa.client.consumer.ConsumerRecord;
import dev.balsa.client.serialization.ByteArrayDeserializer;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "consume",
        description = "Writes the records of a topic to standard output, by default one per line.",
        footer = {
            "",
            "Examples:",
            "  balsa consume logs --from earliest --until-end",
            "  balsa consume orders --from earliest --isolation-level read_committed",
            "  balsa consume logs --group readers --from earliest",
            "  balsa consume logs --partition 0 --from 100 -n 10 --format '%%o %%k %%v\\n'",
            "  balsa consume logs --from @2026-03-01T00:00:00Z"
        })
public final class ConsumeCommand implements Callable<Integer> {
    private static final Duration POLL = Duration.ofMillis(500);

    @Mixin
    private Terminal terminal = new Terminal();

    @Mixin
    private Connection connection = new Connection();

    @Parameters(paramLabel = "TOPIC", description = "Name of the topic.")
    private String topic = "";

    @Option(
            names = "--from",
            paramLabel = "earliest|latest|OFFSET|@TIME",
            defaultValue = "latest",
            description = "Start position (default: ${DEFAULT-VALUE}).")
    private String from = "latest";

    @Option(names = "--until-end", description = "Stop at the end offsets as of the start of the command.")
    private boolean untilEnd;

    @Option(
            names = "--isolation-level",
            paramLabel = "LEVEL",
            description = {
                "read_uncommitted (default) includes the records of open and aborted transactions.",
                "read_committed omits them, and a partition ends before its oldest open transaction."
            })
    private @Nullable IsolationLevel isolation;

    @Option(
            names = "--group",
            paramLabel = "GROUP",
            description = {
                "Join this consumer group and commit the offsets of printed records.",
                "--from (earliest, latest or none) then applies only if there is no committed offset."
            })
    private @Nullable String group;

    @Option(
            names = {"-n", "--max-records"},
            paramLabel = "N",
            description = "Stop after N records.")
    private long maxRecords = Long.MAX_VALUE;

    @Option(names = "--partition", paramLabel = "N", description = "Read this partition only.")
    private @Nullable Integer partition;

    @Option(
            names = "--format",
            paramLabel = "FORMAT",
            defaultValue = "%v\\n",
            description = "%%v value, %%k key, %%o offset, %%p partition, %%t topic, %%T timestamp (default: one "
                    + "value per line).")
    private String format = "%v\\n";

    @Option(
            names = "--null-value",
            paramLabel = "TEXT",
            description = "Print TEXT for a null value, such as a tombstone's (default: nothing).")
    private String nullValue = "";

    @Override
    public Integer call() throws IOException {
        RecordFormat template = RecordFormat.parse(format, nullValue);
        Map<String, String> options = connection.options();
        // An automatic commit could cover records that were not written.
        options.put("enable.auto.commit", "false");
        if (isolation != null) {
            options.put("isolation.level", isolation.name().toLowerCase(Locale.ROOT));
        }
        if (group != null) {
            return callAsMember(group, options, template);
        }
        StartPosition start = StartPosition.parse(from);
        List<TopicPartition> partitions = PartitionLookup.find(connection, topic, partition);
        options.putIfAbsent("auto.offset.reset", "none");
        OutputStream out = new StandardOutput();
        try (BalsaConsumer<byte[], byte[]> consumer =
                new BalsaConsumer<>(options, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            consumer.assign(partitions);
            switch (start) {
                case StartPosition.Earliest _ -> consumer.seekToBeginning(partitions);
                case StartPosition.Latest _ -> consumer.seekToEnd(partitions);
                case StartPosition.Offset at -> partitions.forEach(part -> consumer.seek(part, at.offset()));
                case StartPosition.Time at -> seek(consumer, partitions, at.time());
            }
            copy(consumer, template, out, untilEnd ? consumer.endOffsets(partitions) : Map.of());
        }
        return ExitCode.OK;
    }

    private int callAsMember(String name, Map<String, String> options, RecordFormat template) throws IOException {
        if (partition != null || untilEnd) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "--group cannot be combined with --partition or --until-end",
                    "omit --group or those options; use -n to limit the number of records");
        }
        if (!List.of("earliest", "latest", "none").contains(from)) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "'" + from + "' is not a valid start position with --group",
                    "--from earliest, latest or none; use balsa group reset-offsets for other positions");
        }
        options.put("group.id", name);
        options.put("auto.offset.reset", from);
        long written = GroupConsumer.run(options, topic, template, maxRecords);
        terminal.progress(written + " records");
        return ExitCode.OK;
    }

    private static void seek(BalsaConsumer<byte[], byte[]> consumer, List<TopicPartition> partitions, Instant time) {
        Map<TopicPartition, Long> times = new HashMap<>();
        partitions.forEach(part -> times.put(part, Math.max(0, time.toEpochMilli())));
        consumer.offsetsForTimes(times).forEach((part, found) -> {
            if (found == null) {
                consumer.seekToEnd(List.of(part));
            } else {
                consumer.seek(part, found.offset());
            }
        });
    }

    /** @param ends the offsets to stop at; empty to consume indefinitely */
    private void copy(
            BalsaConsumer<byte[], byte[]> consumer,
            RecordFormat template,
            OutputStream out,
            Map<TopicPartition, Long> ends)
            throws IOException {
        long written = 0;
        while (written < maxRecords && !(untilEnd && hasReached(consumer, ends))) {
            for (ConsumerRecord<byte[], byte[]> record : consumer.poll(POLL)) {
                TopicPartition of = new TopicPartition(record.topic(), record.partition());
                boolean beyond = untilEnd && record.offset() >= ends.getOrDefault(of, Long.MAX_VALUE);
                if (!beyond && written < maxRecords) {
                    template.write(record, out);
                    written++;
                }
            }
            // Flush after every poll, so that records appear promptly in a terminal.
            out.flush();
        }
        terminal.progress(written + " records");
    }

    private static boolean hasReached(BalsaConsumer<byte[], byte[]> consumer, Map<TopicPartition, Long> ends) {
        return ends.entrySet().stream().allMatch(end -> consumer.position(end.getKey()) >= end.getValue());
    }
}
