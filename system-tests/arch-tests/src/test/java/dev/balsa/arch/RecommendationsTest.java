package dev.balsa.arch;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.broker.backup.BackupKeys;
import dev.balsa.broker.config.DynamicOptions;
import dev.balsa.broker.config.TopicOption;
import dev.balsa.broker.server.BrokerSettings;
import dev.balsa.cli.Balsa;
import dev.balsa.client.admin.AdminOptions;
import dev.balsa.client.consumer.ConsumerConfig;
import dev.balsa.client.producer.ProducerConfig;
import dev.balsa.common.config.ConfigKey;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/** Every option, flag and command that an error, log message or help text names exists. */
class RecommendationsTest {
    private static final List<String> PRODUCT = List.of("common", "raft", "log-store", "client", "broker", "cli");

    /** Skips comments and character literals, whose quotes would otherwise start a string. */
    private static final Pattern TOKEN = Pattern.compile(
            "(?s)//[^\\n]*+|/\\*.*?\\*/|'(?:\\\\.|[^'])'|\"\"\"(.*?)\"\"\"|\"((?:[^\"\\\\]++|\\\\.)*+)\"");

    private static final Pattern COMMAND = Pattern.compile("(?<![\\w/.$-])balsa((?: [a-z][a-z0-9-]*+)++)([^,;`|()]*+)");
    private static final Pattern FLAG = Pattern.compile("(?<![\\w-])(--[a-z][a-z0-9-]*+)");
    private static final Pattern OPTION =
            Pattern.compile("(?<![\\w./$%-])([a-z][a-z0-9]*+(?:\\.[a-z][a-z0-9]*+)++)(?![\\w(/-])");
    private static final Pattern TOPIC_OPTION = Pattern.compile("(?:topic's|topic option) " + OPTION.pattern());
    private static final Pattern FILE_NAME = Pattern.compile(".*\\.(log|properties|proto|md|json|index)");

    /** Words that follow "balsa" in prose. */
    private static final Set<String> PROSE = Set.of("commands", "of");

    /** A key of the data directory's identity file, not an option. */
    private static final String DIRECTORY_ID = "directory.id";

    /** Names that only look like options: the prefix of the S3 options, and Kafka's feature flags. */
    private static final Set<String> NOT_OPTIONS =
            Set.of("object.store.s3", "transaction.version", "group.version", "share.version", "metadata.version");

    private final List<SourceTree.Source> sources = SourceTree.java().stream()
            .filter(source -> source.path().toString().contains("src/main/java"))
            .toList();
    private final CommandLine root = Balsa.commandLine();
    private final Set<String> flags = flagsUnder(root).collect(Collectors.toSet());

    /** The test tools are not on the class path, so their names come from their sources. */
    private final Set<String> toolWords = sources.stream()
            .filter(source -> source.isUnder("chaos-tests") || source.isUnder("test-kit/server"))
            .flatMap(source -> groups(Pattern.compile("\\bname = \"([a-z0-9 -]+)\""), text(source)))
            .flatMap(name -> Arrays.stream(name.split(" ")))
            .collect(Collectors.toSet());

    private final Set<String> topicOptions =
            TopicOption.values().stream().map(TopicOption::key).collect(Collectors.toSet());
    private final Set<String> options = Stream.concat(
                    Stream.of(
                                    topicOptions,
                                    BrokerSettings.OPTIONS.group().keySet(),
                                    Set.of(
                                            DIRECTORY_ID,
                                            BackupKeys.STORE_TAKEOVER.name(),
                                            DynamicOptions.STORE_FROZEN.name(),
                                            DynamicOptions.LEADER_THROTTLE,
                                            DynamicOptions.FOLLOWER_THROTTLE))
                            .flatMap(Set::stream),
                    Stream.of(
                                    BrokerSettings.OPTIONS.file(),
                                    ProducerConfig.TABLE.options(),
                                    ConsumerConfig.TABLE.options(),
                                    AdminOptions.TABLE.options())
                            .flatMap(List::stream)
                            .map(ConfigKey::name))
            .collect(Collectors.toSet());

    @Test
    void messagesNameOnlyWhatExists() {
        List<String> wrong = new ArrayList<>();
        for (SourceTree.Source source : sources) {
            if (PRODUCT.stream().anyMatch(source::isUnder)) {
                messages(text(source))
                        .flatMap(message -> unknownNames(message).stream())
                        .forEach(name -> wrong.add(source.path() + ": " + name));
            }
        }
        assertEquals(List.of(), wrong);
    }

    @Test
    void detectsEachKindOfMistake() {
        String code = """
                // a "comment.ms is skipped"
                fail('"', "run `balsa topic " + "purge`, or balsa topic list --brokers 3; use --no-such-flag");
                fail("raise linger.max.ms or the topic's linger.ms; see balsa cluster health for retention.ms");
                """;
        assertEquals(
                List.of(
                        "balsa topic purge",
                        "balsa topic list --brokers",
                        "--no-such-flag",
                        "linger.max.ms",
                        "topic option linger.ms"),
                messages(code)
                        .flatMap(message -> unknownNames(message).stream())
                        .toList());
    }

    /** Returns the string literals with several words, after joining those that are concatenated. */
    private static Stream<String> messages(String code) {
        return TOKEN.matcher(code.replaceAll("(?<![\\\\'])\"\\s*\\+\\s*\"", ""))
                .results()
                .map(token -> token.group(1) != null ? token.group(1) : token.group(2))
                .filter(literal -> literal != null && literal.contains(" "));
    }

    private List<String> unknownNames(String message) {
        List<String> unknown = new ArrayList<>();
        COMMAND.matcher(message).results().forEach(use -> checkCommand(use.group(1), use.group(2), unknown));
        groups(FLAG, message).filter(flag -> !flags.contains(flag)).forEach(unknown::add);
        groups(OPTION, message)
                .filter(name -> !options.contains(name) && resemblesOption(name))
                .forEach(unknown::add);
        groups(TOPIC_OPTION, message)
                .filter(name -> !topicOptions.contains(name))
                .forEach(name -> unknown.add("topic option " + name));
        return unknown;
    }

    /**
     * Tells options from system properties and from host, file and class names by a word that they share with a real
     * option.
     */
    private boolean resemblesOption(String name) {
        List<String> words = List.of(name.split("\\."));
        return !FILE_NAME.matcher(name).matches()
                && !name.startsWith("java.")
                && !NOT_OPTIONS.contains(name)
                && options.stream()
                        .flatMap(option -> Arrays.stream(option.split("\\.")))
                        .anyMatch(words::contains);
    }

    private void checkCommand(String words, String arguments, List<String> unknown) {
        CommandLine command = root;
        for (String word : words.strip().split(" ")) {
            CommandLine next = command.getSubcommands().get(word);
            if (next != null) {
                command = next;
            } else if (command.getSubcommands().isEmpty()) {
                break;
            } else {
                if (command != root || !(PROSE.contains(word) || toolWords.contains(word))) {
                    unknown.add(command.getCommandSpec().qualifiedName() + " " + word);
                }
                return;
            }
        }
        CommandLine.Model.CommandSpec spec = command.getCommandSpec();
        groups(FLAG, arguments)
                .filter(flag -> !spec.optionsMap().containsKey(flag))
                .forEach(flag -> unknown.add(spec.qualifiedName() + " " + flag));
    }

    private static Stream<String> flagsUnder(CommandLine command) {
        return Stream.concat(
                command.getCommandSpec().optionsMap().keySet().stream(),
                command.getSubcommands().values().stream().flatMap(RecommendationsTest::flagsUnder));
    }

    private static Stream<String> groups(Pattern pattern, String text) {
        return pattern.matcher(text).results().map(match -> match.group(1));
    }

    private static String text(SourceTree.Source source) {
        return String.join("\n", source.lines());
    }
}
