package dev.balsa.arch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.config.KafkaOption;
import dev.balsa.broker.config.TopicOption;
import dev.balsa.broker.limit.HeapAccount;
import dev.balsa.broker.limit.HeapBudget;
import dev.balsa.broker.limit.HeapUse;
import dev.balsa.broker.metric.Metric;
import dev.balsa.broker.server.BrokerSettings;
import dev.balsa.client.admin.AdminOptions;
import dev.balsa.client.config.OptionTable;
import dev.balsa.client.config.SecurityOptions;
import dev.balsa.client.consumer.ConsumerConfig;
import dev.balsa.client.producer.ProducerConfig;
import dev.balsa.client.queue.QueueConsumerConfig;
import dev.balsa.common.config.ConfigKey;
import dev.balsa.common.error.ErrorReason;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Compares the reference tables with the code. With {@code -Ddocs.rewrite=true}, regenerates them instead. */
class ReferenceDocsTest {
    private static final Path CONFIGURATION = SourceTree.ROOT.resolve("docs/reference/configuration.md");
    private static final Path ERRORS = SourceTree.ROOT.resolve("docs/reference/errors.md");
    private static final String OPTION_HEADER = header("Option", "Default", "Valid values", "Description");

    @Test
    void brokerAndClientOptionsAreCurrent() throws IOException {
        check(CONFIGURATION, "broker", options(BrokerSettings.OPTIONS.file()));
        check(CONFIGURATION, "producer", options(withoutSecurity(ProducerConfig.TABLE)));
        check(CONFIGURATION, "consumer", options(withoutSecurity(ConsumerConfig.TABLE)));
        check(CONFIGURATION, "client-security", options(SecurityOptions.KEYS));
        check(CONFIGURATION, "queue-consumer", options(withoutSecurity(QueueConsumerConfig.TABLE)));
        check(CONFIGURATION, "admin", options(withoutSecurity(AdminOptions.TABLE)));
    }

    private static List<ConfigKey<?>> withoutSecurity(OptionTable table) {
        return table.options().stream()
                .filter(key -> !SecurityOptions.KEYS.contains(key))
                .toList();
    }

    @Test
    void topicOptionsAreCurrent() throws IOException {
        check(CONFIGURATION, "topic", definitions(TopicOption.values().stream().map(TopicOption::definition)));
        check(CONFIGURATION, "group", definitions(BrokerSettings.OPTIONS.group().values().stream()));
    }

    @Test
    void kafkaOptionsAreCurrent() throws IOException {
        Map<String, String> byDoc = KafkaOption.ALL.values().stream()
                .map(KafkaOption::definition)
                .collect(Collectors.groupingBy(
                        ConfigKey::doc,
                        LinkedHashMap::new,
                        Collectors.mapping(option -> code(option.name()), Collectors.joining(", "))));
        StringBuilder table = new StringBuilder(header("In Balsa", "Options"));
        byDoc.forEach((doc, names) -> table.append(row(doc, names)));
        check(CONFIGURATION, "kafka", table);
    }

    private static String definitions(Stream<ConfigKey<?>> options) {
        return options.map(option -> row(
                        code(option.name()),
                        option.defaultText() == null || option.defaultText().isEmpty()
                                ? ""
                                : code(option.defaultText()),
                        option.type().range(),
                        option.doc()))
                .collect(Collectors.joining("", OPTION_HEADER, ""));
    }

    @Test
    void heapTableIsCurrent() throws IOException {
        var standard = new HeapBudget(1L << 30);
        var small = new HeapBudget(256L << 20);
        StringBuilder table =
                new StringBuilder(header("Row", "Holds", "Kind", "MiB with 1 GiB of heap", "With 256 MiB"));
        for (HeapUse use : HeapUse.values()) {
            table.append(row(
                    code(use.id()),
                    use.description(),
                    use.kind().name().toLowerCase(Locale.ROOT),
                    range(standard.account(use)),
                    range(small.account(use))));
        }
        table.append(row("**Total**", "", "", mebibytes(standard.totalBytes()), mebibytes(small.totalBytes())));
        check(SourceTree.ROOT.resolve("docs/reference/limits.md"), "heap", table);
    }

    private static String range(HeapAccount account) {
        return mebibytes(account.guaranteedBytes()) + " to " + mebibytes(account.maxBytes());
    }

    private static String mebibytes(long bytes) {
        return bytes < 1 << 20 ? Double.toString((double) bytes / (1 << 20)) : Long.toString(bytes >> 20);
    }

    @Test
    void errorReasonsAreCurrent() throws IOException {
        String proto = Files.readString(SourceTree.ROOT.resolve("proto/src/main/protobuf/balsa/v1/reasons.proto"));
        StringBuilder table =
                new StringBuilder(header("Reason", "gRPC status", "Retriable", "Write outcome", "Description"));
        for (ErrorReason reason : ErrorReason.values()) {
            Matcher comment = Pattern.compile("// " + reason.code() + "; (.+(?:\n *//.*)*)\n *REASON_" + reason + " =")
                    .matcher(proto);
            assertTrue(comment.find(), reason + " needs this in reasons.proto: // " + reason.code() + "; description");
            table.append(row(
                    code(reason),
                    code(reason.code()),
                    reason.isRetriable() ? "Yes" : "No",
                    reason.isDefinite() ? "Not written" : "**Unknown**",
                    sentence(comment.group(1).replaceAll("\n *//", ""))));
        }
        check(ERRORS, "reasons", table);
    }

    @Test
    void errorReasonsOfThePythonAndTypeScriptClientsAreCurrent() throws IOException {
        Path python = SourceTree.ROOT.resolve("client/python/balsa/_errors.py");
        check(python, "unknown outcome", reasons(reason -> !reason.isDefinite(), "    \"%s\",\n"));
        check(python, "retriable", reasons(ErrorReason::isRetriable, "    \"%s\",\n"));
        Path typeScript = SourceTree.ROOT.resolve("client/typescript/src/errors.ts");
        check(typeScript, "retriable", reasons(ErrorReason::isRetriable, "  '%s',\n"));
    }

    @Test
    void messagesOfThePythonClientAreCurrent() throws IOException, ReflectiveOperationException {
        Path directory = SourceTree.ROOT.resolve("client/python/balsa/v1");
        Map<String, String> generated = PythonMessages.generate();
        boolean rewrite = Boolean.getBoolean("docs.rewrite");
        String remedy = " is outdated; run this test with -Ddocs.rewrite=true";
        try (var files = Files.newDirectoryStream(directory, "*.{py,pyi}")) {
            for (Path file : files) {
                if (!generated.containsKey(file.getFileName().toString())) {
                    assertTrue(rewrite, file + remedy);
                    Files.delete(file);
                }
            }
        }
        for (Map.Entry<String, String> entry : generated.entrySet()) {
            Path file = directory.resolve(entry.getKey());
            if (rewrite) {
                Files.writeString(file, entry.getValue());
            }
            assertTrue(Files.exists(file) && Files.readString(file).equals(entry.getValue()), file + remedy);
        }
    }

    private static String reasons(Predicate<ErrorReason> filter, String lineFormat) {
        return Stream.of(ErrorReason.values())
                .filter(filter)
                .map(reason -> lineFormat.replace("%s", reason.name()))
                .collect(Collectors.joining());
    }

    @Test
    void apiIsCurrent() throws Exception {
        check(SourceTree.ROOT.resolve("docs/reference/api.md"), "api", ApiReference.render());
    }

    @Test
    void metricsAreCurrent() throws IOException {
        StringBuilder table = new StringBuilder(header("Metric", "Type", "Labels", "Description"));
        for (Metric metric : Metric.values()) {
            table.append(row(
                    code(metric.exposedName()),
                    metric.type().name().toLowerCase(Locale.ROOT),
                    metric.labels().stream().map(ReferenceDocsTest::code).collect(Collectors.joining(", ")),
                    metric.help()));
        }
        check(SourceTree.ROOT.resolve("docs/reference/metrics.md"), "metrics", table);
    }

    @Test
    void exitCodesAreCurrent() throws IOException {
        String source = Files.readString(SourceTree.ROOT.resolve("cli/src/main/java/dev/balsa/cli/ExitCode.java"));
        Matcher constant = Pattern.compile("(?:/\\*\\* (.+) \\*/\\s+)?public static final int (\\w+) = (\\d+);")
                .matcher(source);
        StringBuilder table = new StringBuilder(header("Code", "Meaning"));
        while (constant.find()) {
            assertNotNull(constant.group(1), "ExitCode." + constant.group(2) + " needs a one-line Javadoc");
            table.append(row(constant.group(3), constant.group(1)));
        }
        check(ERRORS, "exit codes", table);
    }

    private static String options(List<ConfigKey<?>> keys) {
        return keys.stream()
                .map(key -> row(
                        code(key.name()),
                        defaultValue(key),
                        key.range().replace(" to " + Long.MAX_VALUE, " or more"),
                        sentence(key.doc())))
                .collect(Collectors.joining("", OPTION_HEADER, ""));
    }

    private static String defaultValue(ConfigKey<?> key) {
        if (key.required()) {
            return "Required";
        }
        return key.defaultText() == null || key.defaultText().isEmpty() ? "" : code(key.defaultText());
    }

    private static void check(Path page, String marker, CharSequence table) throws IOException {
        String text = Files.readString(page);
        String comment = " *(?:<!--|#|//) " + marker;
        Matcher block = Pattern.compile("(?sm)^" + comment + ": begin[^\n]*\n(.*)^" + comment + ": end")
                .matcher(text);
        assertTrue(block.find(), page + " has no markers for " + marker);
        if (Boolean.getBoolean("docs.rewrite")) {
            Files.writeString(page, text.substring(0, block.start(1)) + table + text.substring(block.end(1)));
        } else {
            assertEquals(
                    table.toString(), block.group(1), page + " is outdated; run this test with -Ddocs.rewrite=true");
        }
    }

    static String header(String... columns) {
        return row(columns) + "|---".repeat(columns.length) + "|\n";
    }

    static String row(String... cells) {
        return Stream.of(cells)
                .map(cell -> cell.replace("<", "&lt;").replace("|", "\\|"))
                .collect(Collectors.joining(" | ", "| ", " |\n"));
    }

    static String code(Object value) {
        return "`" + value + "`";
    }

    private static String sentence(String text) {
        return Character.toUpperCase(text.charAt(0)) + text.substring(1) + (text.endsWith(".") ? "" : ".");
    }
}
