package dev.balsa.broker.api.access;

import dev.balsa.broker.cluster.health.HealthCheck;
import dev.balsa.broker.cluster.health.Problem;
import dev.balsa.broker.config.AuthenticationMethod;
import dev.balsa.broker.config.BrokerKeys;
import dev.balsa.broker.config.PeerTlsMode;
import dev.balsa.broker.config.TlsKeys;
import dev.balsa.broker.security.ListenerSecuritySettings;
import dev.balsa.broker.security.SecuritySettings;
import dev.balsa.broker.security.TlsStatus;
import dev.balsa.broker.security.access.SecurityImage;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Warns of a cluster that is neither wholly open nor secure, and names the next step towards a secure one. */
public record SecurityHealth(
        SecuritySettings security, AccessControl.Settings access, Supplier<List<TlsStatus>> certificates)
        implements HealthCheck {
    private static final String STEP = "security.step";
    private static final String HAS_BEGUN = "security.begun";
    private static final String OPEN_LISTENERS = "security.open";

    /** Precedes the name of an option that must agree on all nodes. */
    private static final String OPTION = "security.option.";

    private static final String PEER_RISK =
            "anyone who reaches a peer port can act as a broker, and so as any principal";

    /** In the order in which a running cluster takes them. */
    private enum Step {
        ACCEPT_PEER_TLS(PEER_RISK, "a peer certificate and peer.ssl.mode=accept"),
        PREFER_PEER_TLS(PEER_RISK, "peer.ssl.mode=prefer"),
        REQUIRE_PEER_TLS(PEER_RISK, "peer.ssl.mode=require"),
        AUTHENTICATE("all clients are anonymous", "a further listener that has TLS and authentication.methods"),
        CLOSE_OPEN_LISTENERS(
                "clients need no credentials on the listeners ",
                "these listeners secured or removed, once `balsa cluster clients` shows that their clients have moved"),
        LOG_DENIALS("every client may do everything", "authorization.log.only=true, and create the ACLs"),
        ENFORCE_ACLS(
                "requests that no ACL allows are only logged",
                "authorization.enable=true in place of authorization.log.only, once the audit log gets no more"
                        + " would-deny events");

        private final String risk;
        private final String options;

        Step(String risk, String options) {
            this.risk = risk;
            this.options = options;
        }
    }

    @Override
    public Map<String, String> facts() {
        Map<String, String> facts = new TreeMap<>();
        nextStep().ifPresent(step -> facts.put(STEP, step.name()));
        facts.put(OPEN_LISTENERS, String.join(", ", openListeners()));
        if (security.peerTls() != null
                || access.enforcement() != Enforcement.OFF
                || !security.listeners().values().stream().allMatch(ListenerSecuritySettings::isOpen)) {
            facts.put(HAS_BEGUN, "");
        }
        if (access.enforcement() != Enforcement.OFF) {
            facts.put(OPTION + BrokerKeys.SUPER_USERS.name(), String.join(";", new TreeSet<>(access.superUsers())));
        }
        security.listeners().forEach((name, listener) -> {
            ListenerSecuritySettings.Tls tls = listener.tls();
            String suffix = " of the listener " + name;
            facts.put(
                    OPTION + TlsKeys.METHODS.name() + suffix,
                    listener.methods().stream()
                            .sorted()
                            .map(Enum::name)
                            .collect(Collectors.joining(","))
                            .toLowerCase(Locale.ROOT));
            facts.put(
                    OPTION + TlsKeys.SASL_MECHANISMS.name() + suffix,
                    String.join(",", new TreeSet<>(listener.saslMechanisms())));
            ListenerSecuritySettings.Jwt jwt = listener.jwt();
            if (jwt != null) {
                facts.put(
                        OPTION + "jwt.*" + suffix,
                        String.join(" ", jwt.issuer(), jwt.audience(), jwt.principalClaim(), jwt.principalPrefix())
                                .strip());
            }
            if (tls != null) {
                facts.put(
                        OPTION + TlsKeys.CLIENT_AUTH.name() + suffix,
                        listener.requiresCertificate() ? "required" : "not required");
                facts.put(OPTION + TlsKeys.PRINCIPAL_RULES.name() + suffix, Objects.toString(tls.principalRules(), ""));
            }
        });
        certificates.get().stream()
                .filter(status -> security.listeners().containsKey(status.listener())
                        && security.listener(status.listener()).wantsCertificate())
                .forEach(status -> facts.put(
                        OPTION + "the content of " + TlsKeys.CLIENT_CA.name() + " of the listener " + status.listener(),
                        describe(status.inUse().trusted())));
        return facts;
    }

    /** Identifies CAs by their keys, which a renewal keeps. */
    private static String describe(List<X509Certificate> authorities) {
        Set<Integer> keys = authorities.stream()
                .map(ca -> Arrays.hashCode(ca.getPublicKey().getEncoded()))
                .collect(Collectors.toSet());
        return keys.size() + " CAs with the checksum " + Integer.toHexString(keys.hashCode());
    }

    private List<String> openListeners() {
        // ACLs may grant rights to anonymous clients on purpose. If only some listeners admit them, one was overlooked.
        boolean welcomesAnonymous = access.isEnabled()
                && security.listeners().values().stream().allMatch(ListenerSecuritySettings::allowsAnonymous);
        return security.listeners().keySet().stream()
                .filter(name -> security.listener(name).isOpen()
                        || (security.listener(name).allowsAnonymous() && !welcomesAnonymous))
                .map(name -> name.toUpperCase(Locale.ROOT))
                .toList();
    }

    private Optional<Step> nextStep() {
        SecuritySettings.PeerFiles peers = security.peerTls();
        if (peers == null) {
            return Optional.of(Step.ACCEPT_PEER_TLS);
        }
        if (peers.mode() != PeerTlsMode.REQUIRE) {
            return Optional.of(peers.mode() == PeerTlsMode.ACCEPT ? Step.PREFER_PEER_TLS : Step.REQUIRE_PEER_TLS);
        }
        if (security.listeners().values().stream()
                .allMatch(listener -> listener.methods().equals(Set.of(AuthenticationMethod.ANONYMOUS)))) {
            return Optional.of(Step.AUTHENTICATE);
        }
        if (!openListeners().isEmpty()) {
            return Optional.of(Step.CLOSE_OPEN_LISTENERS);
        }
        return switch (access.enforcement()) {
            case OFF -> Optional.of(Step.LOG_DENIALS);
            case LOG_ONLY -> Optional.of(Step.ENFORCE_ACLS);
            case ON -> Optional.empty();
        };
    }

    @Override
    public List<Problem> checkCluster(HealthCheck.Cluster cluster) {
        SortedMap<Integer, Map<String, String>> facts = new TreeMap<>();
        cluster.reports().forEach((id, report) -> facts.put(id, report.facts()));
        List<Problem> problems = new ArrayList<>(compare(
                facts, facts.keySet().containsAll(cluster.image().brokers().keySet())));
        SecurityImage entries = cluster.image().security();
        security.certificateNames()
                .findMismatch(entries.acls(), entries.quotas(), entries)
                .ifPresent(mismatch -> problems.add(Problem.warning(
                        "PRINCIPAL_UNMATCHED", Problem.CLUSTER, "an ACL or quota has no effect: " + mismatch)));
        return problems;
    }

    /** @param isComplete whether every node has reported; one that has not may be a step behind */
    static List<Problem> compare(SortedMap<Integer, Map<String, String>> facts, boolean isComplete) {
        return Stream.concat(incomplete(facts, isComplete).stream(), difference(facts).stream())
                .toList();
    }

    private static Optional<Problem> incomplete(SortedMap<Integer, Map<String, String>> facts, boolean isComplete) {
        if (nodesByValue(facts, HAS_BEGUN).isEmpty()) {
            return Optional.empty();
        }
        for (Step step : Step.values()) {
            List<Integer> nodes = nodesByValue(facts, STEP).get(step.name());
            if (nodes != null) {
                String open =
                        Objects.requireNonNull(facts.get(nodes.getFirst())).getOrDefault(OPEN_LISTENERS, "");
                String remedy = isComplete
                        ? "restart the nodes " + nodes + ", one at a time, with " + step.options
                        : "take the next step only when all nodes respond";
                return Optional.of(Problem.warning(
                        "SECURITY_INCOMPLETE",
                        Problem.CLUSTER,
                        "the cluster is only partly secured: " + step.risk
                                + (step == Step.CLOSE_OPEN_LISTENERS ? open : "") + "; " + remedy));
            }
        }
        return Optional.empty();
    }

    private static Optional<Problem> difference(SortedMap<Integer, Map<String, String>> facts) {
        return facts.values().stream()
                .flatMap(node -> node.keySet().stream())
                .filter(key -> key.startsWith(OPTION))
                .distinct()
                .sorted()
                .filter(key -> nodesByValue(facts, key).size() > 1)
                .findFirst()
                .map(
                        key -> Problem.warning(
                                "SECURITY_OPTIONS_DIFFER",
                                Problem.CLUSTER,
                                key.substring(OPTION.length()) + " differs between the nodes ("
                                        + nodesByValue(facts, key).entrySet().stream()
                                                .map(value -> "'" + value.getKey() + "' on " + value.getValue())
                                                .collect(Collectors.joining(", "))
                                        + "), so a client's rights depend on its broker; make it the same on all, and restart those whose options change"));
    }

    private static Map<String, List<Integer>> nodesByValue(SortedMap<Integer, Map<String, String>> facts, String key) {
        Map<String, List<Integer>> nodes = new TreeMap<>();
        facts.forEach((id, node) -> {
            String value = node.get(key);
            if (value != null) {
                nodes.computeIfAbsent(value, _ -> new ArrayList<>()).add(id);
            }
        });
        return nodes;
    }
}
