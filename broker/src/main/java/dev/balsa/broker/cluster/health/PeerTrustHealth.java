package dev.balsa.broker.cluster.health;

import dev.balsa.broker.peer.transport.PeerAddresses;
import dev.balsa.broker.security.HostNames;
import dev.balsa.broker.security.PeerPolicy;
import dev.balsa.broker.security.PeerTls;
import dev.balsa.common.tls.Pem;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds brokers that would reject each other's next TLS handshake. Each reports its certificate, whom it accepts and
 * which hosts it dials.
 *
 * @param tls null if this broker has no peer certificate; it still compares the others
 */
public record PeerTrustHealth(@Nullable PeerTls tls, PeerAddresses addresses) implements HealthCheck {

    static final String REJECTED = "PEER_CERTIFICATE_REJECTED";
    static final String NAME_REJECTED = "PEER_NAME_REJECTED";

    private static final String CHAIN = "certificates.chain";
    private static final String PEER_CAS = "certificates.peer-cas";
    private static final String CLIENT_CAS = "certificates.client-cas";
    private static final String NAMES = "certificates.names";
    private static final String HOST_OF = "certificates.host.";

    @Override
    public Map<String, String> facts() {
        if (tls == null) {
            return Map.of();
        }
        PeerPolicy policy = tls.policy();
        Map<String, String> facts = new TreeMap<>(Map.of(
                CHAIN, encode(tls.chain()),
                PEER_CAS, encode(policy.peerCas()),
                CLIENT_CAS, encode(policy.clientCas()),
                NAMES, String.join("\n", policy.names())));
        addresses.current().forEach((id, address) -> facts.put(HOST_OF + id, address.host()));
        return facts;
    }

    @Override
    public List<Problem> checkCluster(Cluster cluster) {
        try {
            return check(cluster.reports());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static List<Problem> check(Map<Integer, BrokerReport> reports) throws IOException {
        Map<Integer, List<X509Certificate>> chains = new TreeMap<>();
        // Brokers mostly agree, so each chain is validated once, and not once for every peer.
        Map<PeerPolicy, List<Integer>> policies = new LinkedHashMap<>();
        for (var report : reports.entrySet()) {
            Map<String, String> facts = report.getValue().facts();
            if (facts.containsKey(CHAIN)) {
                chains.put(report.getKey(), decode(facts, CHAIN));
                var policy = new PeerPolicy(
                        decode(facts, PEER_CAS),
                        decode(facts, CLIENT_CAS),
                        facts.getOrDefault(NAMES, "").lines().collect(Collectors.toSet()));
                policies.computeIfAbsent(policy, _ -> new ArrayList<>()).add(report.getKey());
            }
        }
        List<Problem> problems = new ArrayList<>();
        for (var policy : policies.entrySet()) {
            Map<PeerPolicy.Rejection, List<Integer>> rejected = new LinkedHashMap<>();
            for (var chain : chains.entrySet()) {
                policy.getKey()
                        .check(chain.getValue())
                        .ifPresent(rejection -> rejected.computeIfAbsent(rejection, _ -> new ArrayList<>())
                                .add(chain.getKey()));
            }
            rejected.forEach(
                    (rejection, peers) -> policy.getValue().forEach(id -> problems.add(problem(id, peers, rejection))));
        }
        chains.forEach((id, chain) -> checkHosts(id, chain.getFirst(), reports).ifPresent(problems::add));
        return problems;
    }

    private static Problem problem(int brokerId, List<Integer> peers, PeerPolicy.Rejection rejection) {
        return Problem.error(
                rejection.needsRestart() ? NAME_REJECTED : REJECTED,
                brokerId,
                "broker " + brokerId + " rejects new TLS connections with brokers " + peers + ", whose certificate "
                        + rejection.cause() + "; replace that certificate, or "
                        + (rejection.needsRestart()
                                ? "add its name to peer.ssl.allowed.names and restart broker "
                                : "add its CA to the file in peer.ssl.ca.location on broker ")
                        + brokerId);
    }

    private static Optional<Problem> checkHosts(
            int brokerId, X509Certificate certificate, Map<Integer, BrokerReport> reports) {
        return reports.values().stream()
                .filter(report -> report.self().brokerId() != brokerId)
                .flatMap(report -> Stream.ofNullable(report.facts().get(HOST_OF + brokerId)))
                .distinct()
                .filter(host -> !HostNames.matches(certificate, host))
                .findFirst()
                .map(host -> Problem.error(
                        REJECTED,
                        brokerId,
                        "other brokers cannot open TLS connections to broker " + brokerId
                                + ", because its peer certificate" + " does not name " + host
                                + "; issue one with that subject alternative name, no restart is needed"));
    }

    private static String encode(List<X509Certificate> certificates) {
        StringBuilder text = new StringBuilder();
        for (X509Certificate certificate : certificates) {
            try {
                text.append(Pem.encode("CERTIFICATE", certificate.getEncoded()));
            } catch (CertificateException e) {
                throw new IllegalStateException("a certificate that was parsed has an encoding", e);
            }
        }
        return text.toString();
    }

    private static List<X509Certificate> decode(Map<String, String> facts, String key) throws IOException {
        String text = facts.getOrDefault(key, "");
        return text.isEmpty() ? List.of() : new Pem(key, text).certificates();
    }
}
