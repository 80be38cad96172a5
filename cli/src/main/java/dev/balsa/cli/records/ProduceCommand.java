package dev.balsa.cli.records;

import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.Connection;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Terminal;
import dev.balsa.client.ClientTimeoutException;
import dev.balsa.client.Header;
import dev.balsa.client.UnknownTopicOrPartitionException;
import dev.balsa.client.producer.BalsaProducer;
import dev.balsa.client.producer.ProducerRecord;
import dev.balsa.client.serialization.ByteArraySerializer;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "produce",
        description = "Sends every line of a file, or of standard input, as one record.",
        footer = {
            "",
            "Examples:",
            "  balsa produce logs --file access.log",
            "  echo 'user1:signed in' | balsa produce events --key-separator :",
            "  echo 'user1:null' | balsa produce accounts --key-separator : --null-value null",
            "  echo paid | balsa produce orders -H trace=abc123",
            "  balsa consume logs -o json | balsa produce copy --format json",
            "  balsa produce orders --file orders.jsonl --transactional-id nightly-import"
        })
public final class ProduceCommand implements Callable<Integer> {
    private static final int DEFAULT_MAX_RECORD_BYTES = 1 << 20;
    private static final String CREATION_WAIT_MS = "5000";

    /** The growth of a record in JSON at worst: an empty header takes 2 bytes in a batch and 24 in a line. */
    private static final int JSON_GROWTH = 12;

    private enum Format {
        TEXT,
        JSON
    }

    @Mixin
    private Terminal terminal = new Terminal();

    @Mixin
    private Connection connection = new Connection();

    @Parameters(paramLabel = "TOPIC", description = "Name of the topic.")
    private String topic = "";

    @Option(
            names = {"-f", "--file"},
            paramLabel = "FILE",
            description = "Read this file instead of standard input.")
    private @Nullable Path file;

    @Option(
            names = "--acks",
            paramLabel = "0|1|all",
            description = "Wait for no fsync (0), the leader's (1) or a majority's (all) (default: all).")
    private @Nullable String acksOption;

    @Option(
            names = "--key-separator",
            paramLabel = "SEP",
            description = "Split each line into key and value at the first SEP.")
    private @Nullable String keySeparator;

    @Option(
            names = "--null-value",
            paramLabel = "TEXT",
            description = "Send a value that equals TEXT as null, which deletes its key from a compacted topic.")
    private @Nullable String nullValue;

    @Option(names = "--partition", paramLabel = "N", description = "Send all records to this partition.")
    private @Nullable Integer partition;

    @Option(
            names = "--transactional-id",
            paramLabel = "ID",
            description = {
                "Send the input in one transaction: read_committed consumers get all of it or nothing.",
                "The input must end within -X transaction.timeout.ms (default: 60000)."
            })
    private @Nullable String transactionalId;

    @Option(
            names = "--format",
            paramLabel = "text|json",
            description = "With json, each line is a record as balsa consume -o json prints it (default: text).")
    private Format format = Format.TEXT;

    @Option(
            names = "--keep-partition",
            description = "Send each JSON record to the partition that it names, instead of choosing by key.")
    private boolean keepPartition;

    @Option(
            names = {"-H", "--header"},
            paramLabel = "NAME=VALUE",
            converter = HeaderConverter.class,
            description = "Add a header to every record; NAME alone has a null value. May be repeated.")
    private List<Header> headers = List.of();

    private int partitionCount;

    static final class HeaderConverter implements ITypeConverter<Header> {
        @Override
        public Header convert(String text) {
            String[] parts = text.split("=", 2);
            return new Header(parts[0], parts.length == 1 ? null : parts[1].getBytes(StandardCharsets.UTF_8));
        }
    }

    @Override
    public Integer call() throws IOException {
        if (keySeparator != null && keySeparator.isEmpty()) {
            throw new CommandFailure(ExitCode.USAGE, "the key separator is empty", "for example --key-separator :");
        }
        if (format == Format.JSON && (keySeparator != null || nullValue != null)) {
            throw new CommandFailure(
                    ExitCode.USAGE, "--key-separator and --null-value apply only to text", "the fields key and value");
        }
        if (keepPartition && (format != Format.JSON || partition != null)) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "--keep-partition needs --format json and excludes --partition",
                    "balsa produce --help");
        }
        Map<String, String> options = connection.connect(terminal);
        String acks = acksOption != null ? acksOption : options.getOrDefault("acks", "all");
        options.put("acks", acks);
        if (transactionalId != null) {
            options.put("transactional.id", transactionalId);
        }
        String id = options.get("transactional.id");
        boolean isWeaker = !acks.equals("all") && !acks.equals("-1");
        if (isWeaker && !options.containsKey("enable.idempotence")) {
            // The user chose weaker acks explicitly, and idempotence requires acks=all.
            options.put("enable.idempotence", "false");
        }
        boolean exists = topicExists(options);
        ProduceProgress progress = new ProduceProgress(terminal);
        try (InputStream in = file == null ? System.in : Files.newInputStream(file);
                BalsaProducer<byte[], byte[]> producer =
                        new BalsaProducer<>(options, new ByteArraySerializer(), new ByteArraySerializer())) {
            long maxLineBytes = (long) maxRecordBytes(options) * (format == Format.JSON ? JSON_GROWTH : 1);
            LineReader lines = new LineReader(in, (int) Math.min(maxLineBytes, Integer.MAX_VALUE));
            byte[] first = lines.next();
            if (!exists) {
                requireCreated(options, first != null);
            }
            if (keepPartition) {
                partitionCount = producer.partitionsFor(topic).size();
            }
            if (id == null) {
                send(first, lines, producer, progress);
            } else {
                try (InputTransaction transaction = InputTransaction.begin(producer, id, terminal)) {
                    transaction.run(() -> send(first, lines, producer, progress));
                }
            }
        }
        progress.finish(acks);
        return ExitCode.OK;
    }

    private void send(
            byte @Nullable [] first, LineReader lines, BalsaProducer<byte[], byte[]> producer, ProduceProgress progress)
            throws IOException {
        for (byte[] line = first; line != null && !progress.hasFailed(); line = lines.next()) {
            if (format == Format.JSON && line.length == 0) {
                continue;
            }
            progress.sent(line.length);
            // The callback receives every result, so the future is not needed.
            var _ = producer.send(record(line, lines.lines()), progress);
        }
        producer.flush();
    }

    private boolean topicExists(Map<String, String> options) {
        try {
            var _ = PartitionLookup.find(options, topic, partition);
            return true;
        } catch (UnknownTopicOrPartitionException e) {
            return false;
        }
    }

    /** Gives brokers with auto.create.topics.enable a moment to create the topic, and fails if they do not. */
    private void requireCreated(Map<String, String> options, boolean hasRecords) {
        if (hasRecords) {
            Map<String, String> brief = new HashMap<>(options);
            brief.put("max.block.ms", CREATION_WAIT_MS);
            try (var probe = new BalsaProducer<>(brief, new ByteArraySerializer(), new ByteArraySerializer())) {
                var _ = probe.partitionsFor(topic);
            } catch (ClientTimeoutException e) {
                // The lookup below asks the controller, and reports the precise error.
            }
        }
        var _ = PartitionLookup.find(options, topic, partition);
        terminal.progress("Created topic " + topic + " with the default settings");
    }

    private static int maxRecordBytes(Map<String, String> options) {
        String given = options.get("max.request.size");
        try {
            return given == null ? DEFAULT_MAX_RECORD_BYTES : Math.max(1, Integer.parseInt(given));
        } catch (NumberFormatException e) {
            // The producer rejects the value with a precise error.
            return DEFAULT_MAX_RECORD_BYTES;
        }
    }

    private ProducerRecord<byte[], byte[]> record(byte[] line, long number) {
        if (format == Format.JSON) {
            return fromJson(line, number);
        }
        if (keySeparator == null) {
            return new ProducerRecord<>(topic, partition, null, null, orNull(line), headers);
        }
        byte[] separator = keySeparator.getBytes(StandardCharsets.UTF_8);
        int at = indexOf(line, separator);
        if (at < 0) {
            throw new CommandFailure(
                    ExitCode.FAILED,
                    "line " + number + " has no key separator '" + keySeparator + "'",
                    "another --key-separator, or none");
        }
        byte[] key = new byte[at];
        byte[] value = new byte[line.length - at - separator.length];
        System.arraycopy(line, 0, key, 0, at);
        System.arraycopy(line, at + separator.length, value, 0, value.length);
        return new ProducerRecord<>(topic, partition, null, key, orNull(value), headers);
    }

    private ProducerRecord<byte[], byte[]> fromJson(byte[] line, long number) {
        RecordJson record;
        try {
            record = RecordJson.parse(line);
        } catch (IllegalArgumentException e) {
            throw new CommandFailure(
                    ExitCode.FAILED,
                    "line " + number + " is not a record: " + e.getMessage(),
                    "lines such as {\"key\":\"k\",\"value\":\"v\"}");
        }
        Integer target = partition;
        if (keepPartition) {
            target = record.partition();
            // The producer would wait a minute for the partition to be added.
            if (target < 0 || target >= partitionCount) {
                throw new CommandFailure(
                        ExitCode.NOT_FOUND,
                        "line " + number + " names no partition from 0 to " + (partitionCount - 1),
                        "balsa topic add-partitions, or omit --keep-partition");
            }
        }
        List<Header> all = new ArrayList<>(record.headers());
        all.addAll(headers);
        return new ProducerRecord<>(
                topic, target, record.timestamp() < 0 ? null : record.timestamp(), record.key(), record.value(), all);
    }

    private byte @Nullable [] orNull(byte[] value) {
        return nullValue != null && Arrays.equals(value, nullValue.getBytes(StandardCharsets.UTF_8)) ? null : value;
    }

    private static int indexOf(byte[] line, byte[] wanted) {
        for (int i = 0; i + wanted.length <= line.length; i++) {
            int matched = 0;
            while (matched < wanted.length && line[i + matched] == wanted[matched]) {
                matched++;
            }
            if (matched == wanted.length) {
                return i;
            }
        }
        return -1;
    }
}
