package dev.balsa.cli.server;

import dev.balsa.broker.config.BrokerKeys;
import dev.balsa.broker.config.ConfigException;
import dev.balsa.broker.config.ConfigReader;
import dev.balsa.broker.config.KafkaOption;
import dev.balsa.broker.config.ListenerKeys;
import dev.balsa.broker.config.TlsKeys;
import dev.balsa.broker.server.BrokerSettings;
import dev.balsa.cli.server.ImportedOption.Outcome;
import dev.balsa.client.config.SecurityRules;
import dev.balsa.common.config.ConfigKey;
import dev.balsa.common.config.ConfigType;
import dev.balsa.common.net.Urls;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/** Translates the options of a Kafka broker. */
final class KafkaConfigImport {
    private static final String VOTERS = BrokerKeys.QUORUM_VOTERS.name();
    private static final String BOOTSTRAP_SERVERS = "controller.quorum.bootstrap.servers";

    private static final String OFFSETS_FACTOR = "offsets.topic.replication.factor";
    private static final String TRANSACTIONS_FACTOR = "transaction.state.log.replication.factor";
    private static final Set<String> UNLIMITED =
            Set.of(Integer.toString(Integer.MAX_VALUE), Double.toString(Double.MAX_VALUE));

    private static final String NOT_COPIED = "(not copied)";
    private static final Pattern LISTENER_PREFIX = Pattern.compile("^listener[.]name[.][^.]+[.]");

    /** Options of Kafka that its reference does not list, by their pattern. */
    private static final Map<String, String> UNLISTED = Map.of(
            "zookeeper[.].*|broker[.]id[.]generation[.]enable|reserved[.]broker[.]max[.]id",
            "Balsa does not use ZooKeeper.",
            "inter[.]broker[.]protocol[.]version|log[.]message[.]format[.]version|unstable[.].*",
            "It selects versions of Kafka's protocols and formats.",
            "(rsm|rlmm)[.]config[.].*",
            "Tiered storage needs only object.store.url.",
            "config[.]providers[.].*",
            "Balsa loads no plug-ins.");

    private final Map<String, String> kafka;

    KafkaConfigImport(Map<String, String> kafka) {
        this.kafka = kafka;
    }

    /** Returns one result per option in their order, and then the additions. */
    List<ImportedOption> translate() {
        List<ImportedOption> results = new ArrayList<>();
        kafka.forEach((name, value) -> results.add(translate(name, value)));
        if (!kafka.containsKey("listeners")) {
            results.add(listeners());
        }
        String autoCreate = BrokerKeys.AUTO_CREATE_TOPICS_ENABLE.name();
        if (!kafka.containsKey(autoCreate)) {
            results.add(new ImportedOption(Outcome.ADDED, autoCreate, "Kafka's default.", Map.of(autoCreate, "true")));
        }
        String rules = TlsKeys.PRINCIPAL_RULES.name();
        if (!kafka.containsKey(rules) && kafka.keySet().stream().anyMatch(name -> name.contains("ssl."))) {
            results.add(new ImportedOption(
                    Outcome.ADDED,
                    rules,
                    "Kafka's default: a certificate is named by its whole subject.",
                    Map.of(rules, "DEFAULT")));
        }
        if (voters().isEmpty()) {
            results.add(ImportedOption.unresolved(
                    VOTERS,
                    "ID@HOST:PORT",
                    "List the controllers, usually three of the brokers, with the addresses of their peer.listener."));
        }
        return results;
    }

    private ImportedOption translate(String name, String value) {
        if (isForControllerListener(name)) {
            return forControllerListener(name, value);
        }
        if (LISTENER_PREFIX.matcher(name).replaceFirst("").equals("max.connections") && UNLIMITED.contains(value)) {
            return ImportedOption.dropped(name, "Balsa has no unlimited value, so its default applies.");
        }
        return switch (name) {
            case "listeners" -> listeners();
            case "advertised.listeners",
                    "listener.security.protocol.map",
                    "controller.listener.names",
                    "inter.broker.listener.name" -> ImportedOption.translated(name, "See listeners.", Map.of());
            case "broker.id" -> renamed(name, "node.id", value);
            case "cluster.id" -> ImportedOption.dropped(name, "With it, Balsa would wait to join that cluster.");
            case OFFSETS_FACTOR, TRANSACTIONS_FACTOR -> internalFactor(name);
            case "broker.heartbeat.interval.ms", "broker.session.timeout.ms" ->
                ImportedOption.dropped(name, "In Balsa, election.timeout.ms decides how soon a broker is replaced.");
            case "group.max.size", "log.cleaner.io.max.bytes.per.second" ->
                UNLIMITED.contains(value)
                        ? ImportedOption.dropped(name, "Balsa has no unlimited value, so its default applies.")
                        : unchanged(name, value);
            case "log.dir", "log.dirs" ->
                name.equals("log.dir") && kafka.containsKey("log.dirs")
                        ? ImportedOption.dropped(name, "log.dirs applies.")
                        : new ImportedOption(
                                Outcome.KEPT,
                                name,
                                "Use empty directories: Balsa cannot read Kafka's files.",
                                Map.of("log.dirs", value));
            case BOOTSTRAP_SERVERS ->
                voters().isEmpty()
                        ? ImportedOption.dropped(name, "It has no node ids.")
                        : renamed(name, VOTERS, voters());
            case "authorizer.class.name" ->
                ImportedOption.translated(
                        name,
                        "Create the ACLs again with `balsa acl`.",
                        Map.of(BrokerKeys.AUTHORIZATION_ENABLE.name(), Boolean.toString(!value.isEmpty())));
            default -> unchanged(name, value);
        };
    }

    /** The controller listener becomes the peer listener, which has options of its own only for TLS. */
    private static ImportedOption forControllerListener(String name, String value) {
        if (name.matches(".*[.](ssl|sasl)[.].*")) {
            return ImportedOption.dropped(name, "Set peer.ssl.ca.location to secure the connections between nodes.");
        }
        ImportedOption general = unchanged(name, value);
        return general.outcome() == Outcome.DROPPED
                ? general
                : ImportedOption.unresolved(
                        name,
                        NOT_COPIED,
                        "This listener becomes peer.listener, which has no such option; remove the line.");
    }

    private boolean isForControllerListener(String option) {
        return ConfigType.elements(kafka.getOrDefault("controller.listener.names", "")).stream()
                .anyMatch(listener -> option.startsWith("listener.name." + listener.toLowerCase(Locale.ROOT) + "."));
    }

    /** Kafka's default is 3, as is Balsa's unless there are fewer brokers. Valid factors have one digit. */
    private ImportedOption internalFactor(String name) {
        String larger = Collections.max(
                List.of(kafka.getOrDefault(OFFSETS_FACTOR, "3"), kafka.getOrDefault(TRANSACTIONS_FACTOR, "3")));
        String note = "Both internal topics get the larger of their replication factors.";
        boolean writes = larger.equals(kafka.get(name))
                && (name.equals(OFFSETS_FACTOR) || !larger.equals(kafka.get(OFFSETS_FACTOR)));
        return writes
                ? ImportedOption.translated(name, note, Map.of(OFFSETS_FACTOR, larger))
                : ImportedOption.dropped(name, note);
    }

    private ImportedOption renamed(String name, String own, String value) {
        return kafka.containsKey(own)
                ? ImportedOption.dropped(name, own + " applies.")
                : ImportedOption.translated(name, "", Map.of(own, value));
    }

    private static ImportedOption unchanged(String name, String value) {
        ConfigKey<?> option = KafkaOption.of(name)
                .<ConfigKey<?>>map(KafkaOption::definition)
                .or(() -> ListenerKeys.override(name))
                .orElse(BrokerSettings.OPTIONS.broker().get(name));
        if (option == null) {
            return unknown(name);
        }
        try {
            new ConfigReader(BrokerSettings.OPTIONS)
                    .overrides(Map.of(name, value))
                    .read();
        } catch (ConfigException e) {
            return ImportedOption.unresolved(
                    name,
                    option.type().kind() == ConfigType.Kind.PASSWORD ? NOT_COPIED : value,
                    e.problems().getFirst().replace(name + ": ", ""));
        }
        if (!option.hasEffect()) {
            return ImportedOption.dropped(name, option.doc());
        }
        if (!Urls.redact(value).equals(value)) {
            return ImportedOption.unresolved(name, NOT_COPIED, "Its URL may hold credentials; copy it by hand.");
        }
        return KafkaOption.of(name).isPresent()
                ? ImportedOption.dropped(name, "It has its default value.")
                : new ImportedOption(Outcome.KEPT, name, "", Map.of(name, value));
    }

    /** Kafka also reads internal options and those of plug-ins, so an unknown one may well have an effect there. */
    private static ImportedOption unknown(String name) {
        String general = LISTENER_PREFIX.matcher(name).replaceFirst("");
        if (!general.equals(name)) {
            return ImportedOption.unresolved(
                    name,
                    NOT_COPIED,
                    BrokerSettings.OPTIONS.broker().containsKey(general)
                            ? "Balsa cannot set it for one listener; set " + general + ", or remove the line."
                            : "Balsa has no such option for a listener; remove the line if you can do without it.");
        }
        return UNLISTED.entrySet().stream()
                .filter(family -> name.matches(family.getKey()))
                .map(family -> ImportedOption.dropped(name, family.getValue()))
                .findFirst()
                .orElseGet(() -> SecurityRules.isSecurityOption(name) || name.matches(".*(authoriz|principal|acl[.]).*")
                        ? ImportedOption.unresolved(
                                name,
                                NOT_COPIED,
                                "Balsa has no such security option; remove the line if you can do without it.")
                        : new ImportedOption(
                                Outcome.UNKNOWN,
                                name,
                                "Balsa has no such option. In Kafka, it may be internal, obsolete or read by a plug-in.",
                                Map.of()));
    }

    private ImportedOption listeners() {
        String prefix = nodeId() + "@";
        Optional<String> ownAddress = ConfigType.elements(voters()).stream()
                .filter(voter -> voter.startsWith(prefix))
                .map(voter -> voter.substring(prefix.length()))
                .findFirst();
        return new KafkaListenerImport(kafka).translate(ownAddress);
    }

    private String nodeId() {
        return kafka.getOrDefault("node.id", kafka.getOrDefault("broker.id", ""));
    }

    /** A dynamic quorum (KIP-853) names no ids, so only an own port on the local host is known to be this node. */
    private String voters() {
        String servers = kafka.getOrDefault(BOOTSTRAP_SERVERS, "");
        String port = servers.substring(servers.lastIndexOf(':') + 1);
        List<String> listeners = ConfigType.elements(kafka.getOrDefault("listeners", ""));
        boolean isSelf = kafka.getOrDefault("process.roles", "").contains("controller")
                && servers.matches("(localhost|127[.0-9]+):[0-9]+")
                && listeners.stream().anyMatch(listener -> listener.endsWith(":" + port));
        return kafka.getOrDefault(VOTERS, isSelf ? nodeId() + "@" + servers : "");
    }
}
