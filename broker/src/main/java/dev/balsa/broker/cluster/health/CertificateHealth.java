package dev.balsa.broker.cluster.health;

import dev.balsa.broker.config.ListenerConfig;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.security.BrokerSecurity;
import dev.balsa.broker.security.HostNames;
import dev.balsa.broker.security.ListenerCertificates;
import dev.balsa.broker.security.PresentedChain;
import dev.balsa.broker.security.PresentedChain.Validation;
import dev.balsa.broker.security.TlsStatus;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Reports what about this node's certificates will break the next connection or start. Open connections hide all of it.
 *
 * @param reload reads the files now, so that a check sees a change that was made just before it
 * @param clock the system's, as in a handshake
 */
public record CertificateHealth(
        Supplier<List<TlsStatus>> listeners,
        Supplier<CompletableFuture<Void>> reload,
        MetadataSource metadata,
        InstantSource clock)
        implements HealthCheck {

    static final String EXPIRED = "CERTIFICATE_EXPIRED";
    static final String INVALID = "CERTIFICATE_INVALID";
    static final String FILES_UNUSABLE = "CERTIFICATE_FILES_UNUSABLE";
    static final String HOST_MISMATCH = "CERTIFICATE_HOST_MISMATCH";
    static final String CHAIN_INCOMPLETE = "CERTIFICATE_CHAIN_INCOMPLETE";

    private static final String REPLACE = "; replace its files, no restart is needed";

    @Override
    public Optional<Probe> startProbe(int brokerId) {
        return Optional.of(new Probe(
                reload.get().thenApply(_ -> List.of()),
                Problem.warning(
                        FILES_UNUSABLE,
                        brokerId,
                        "broker " + brokerId
                                + " could not read its TLS files in time; check their file system and its CPU")));
    }

    @Override
    public List<Problem> checkBroker(int brokerId) {
        // Listeners usually share their files, and then also their problems.
        Map<Problem, List<String>> affected = new LinkedHashMap<>();
        List<TlsStatus> statuses = listeners.get();
        List<X509Certificate> knownCas = statuses.stream()
                .flatMap(status -> status.inUse().trusted().stream())
                .distinct()
                .toList();
        for (TlsStatus status : statuses) {
            Stream.concat(check(status, brokerId).stream(), checkChain(status, knownCas, brokerId).stream())
                    .forEach(problem -> affected.computeIfAbsent(problem, _ -> new ArrayList<>())
                            .add(status.listener()));
        }
        List<Problem> problems = new ArrayList<>();
        affected.forEach((problem, names) -> problems.add(new Problem(
                problem.severity(),
                problem.kind(),
                brokerId,
                "on broker " + brokerId + " (listener " + String.join(", ", names) + "), " + problem.message())));
        return problems;
    }

    private List<Problem> check(TlsStatus status, int brokerId) {
        ListenerCertificates inUse = status.inUse();
        X509Certificate own = inUse.chain().getFirst();
        List<Problem> problems = new ArrayList<>();
        status.reloadFailure()
                .ifPresent(cause -> problems.add(Problem.error(
                        FILES_UNUSABLE,
                        brokerId,
                        "the previous certificate stays in use and a restart would fail, because the TLS files are unusable: "
                                + cause + "; correct them")));
        inUse.path()
                .forEach(certificate ->
                        checkValidity(certificate, false, brokerId).ifPresent(problems::add));
        inUse.authorities().forEach(ca -> checkValidity(ca, true, brokerId).ifPresent(problems::add));
        if (!inUse.isForServers()) {
            problems.add(Problem.error(
                    INVALID,
                    brokerId,
                    name(own) + " lacks the extended key usage serverAuth or the key usage digitalSignature,"
                            + " so new connections fail" + REPLACE));
        }
        Stream.ofNullable(metadata.image().broker(brokerId))
                .flatMap(AdvertisedAddress::of)
                .filter(address -> address.listener().equals(status.listener()))
                .map(address -> address.endpoint().host())
                .filter(host -> !HostNames.matches(own, host))
                .forEach(
                        host -> problems.add(
                                Problem.warning(
                                        HOST_MISMATCH,
                                        brokerId,
                                        name(own) + " does not name the advertised host " + host
                                                + ", so clients that verify it cannot"
                                                + " connect; issue one with that subject alternative name, or advertise a host that it names")));
        return problems;
    }

    /** The peer listener is exempt, because {@link PeerTrustHealth} knows whom its clients trust. */
    private static List<Problem> checkChain(TlsStatus status, List<X509Certificate> knownCas, int brokerId) {
        if (status.listener().equals(ListenerConfig.PEER)) {
            return List.of();
        }
        var chain = new PresentedChain(status.inUse().chain());
        List<Problem> problems = new ArrayList<>();
        switch (chain.validate(knownCas)) {
            case Validation.Valid() -> {}
            case Validation.Invalid(String cause) ->
                problems.add(Problem.error(
                        INVALID,
                        brokerId,
                        "the certificate chain is invalid (" + cause + "), so new connections fail" + REPLACE));
            // Only a warning, since that CA may be the root that the clients trust.
            case Validation.Incomplete(String issuer) ->
                problems.add(Problem.warning(
                        CHAIN_INCOMPLETE,
                        brokerId,
                        "the certificate file lacks the CA " + issuer + ", so clients cannot connect unless they trust"
                                + " that CA directly; append it to the file in ssl.certificate.location"
                                + " (or in the listener's override), no restart is needed"));
        }
        chain.weaknesses()
                .forEach(weakness -> problems.add(Problem.warning(
                        INVALID, brokerId, weakness + ", so clients that use OpenSSL may reject it" + REPLACE)));
        return problems;
    }

    /** The dates of a trusted CA are only worth a warning: Java ignores them, and clients have their own copy of it. */
    private Optional<Problem> checkValidity(X509Certificate certificate, boolean isTrusted, int brokerId) {
        Instant now = clock.instant();
        Instant start = certificate.getNotBefore().toInstant();
        Instant expiry = ListenerCertificates.expiryOf(certificate);
        Problem.Severity severity = isTrusted ? Problem.Severity.WARNING : Problem.Severity.ERROR;
        String effect = isTrusted ? ", so most clients reject what it has signed" : ", so new connections fail";
        if (now.isAfter(expiry)) {
            return Optional.of(new Problem(
                    severity, EXPIRED, brokerId, name(certificate) + " has expired at " + expiry + effect + REPLACE));
        }
        if (now.isBefore(start)) {
            return Optional.of(new Problem(
                    severity,
                    INVALID,
                    brokerId,
                    name(certificate) + " is not valid before " + start + effect
                            + "; check the clock, or replace its files"));
        }
        return now.plus(BrokerSecurity.EXPIRY_WARNING).isAfter(expiry)
                ? Optional.of(Problem.warning(
                        "CERTIFICATE_EXPIRING", brokerId, name(certificate) + " expires at " + expiry + REPLACE))
                : Optional.empty();
    }

    private static String name(X509Certificate certificate) {
        return (certificate.getBasicConstraints() < 0 ? "the certificate " : "the CA certificate ")
                + certificate.getSubjectX500Principal().getName();
    }
}
