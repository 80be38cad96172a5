package dev.balsa.cli.doctor;

import dev.balsa.broker.config.ListenerProtocol;
import dev.balsa.broker.http.listener.KafkaProbe;
import dev.balsa.broker.http.listener.ListenerView;
import dev.balsa.broker.security.BrokerSecurity;
import dev.balsa.broker.security.PresentedChain;
import dev.balsa.client.net.BrokerFailure;
import dev.balsa.common.net.GrpcChannels;
import dev.balsa.proto.v1.BrokerMetadata;
import dev.balsa.proto.v1.GetMetadataRequest;
import dev.balsa.proto.v1.GetMetadataResponse;
import dev.balsa.proto.v1.GetPrincipalRequest;
import dev.balsa.proto.v1.MetadataServiceGrpc;
import dev.balsa.proto.v1.Reason;
import dev.balsa.proto.v1.SecurityServiceGrpc;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.net.ProtocolException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import javax.security.sasl.SaslException;

/** Takes one address through the steps of a client's connection, with a single attempt to log in. */
final class AddressCheck {

    /** The steps make several round trips, and a DNS lookup or a trickling response has no timeout of its own. */
    private static final int TIMEOUTS_PER_CHECK = 3;

    private static final int MAX_METADATA_BYTES = 64 << 20;

    private final Target target;
    private final ClientSettings client;
    private final KafkaProbe kafka;
    private volatile boolean isResolved;

    AddressCheck(Target target, ClientSettings client, KafkaProbe kafka) {
        this.target = target;
        this.client = client;
        this.kafka = kafka;
    }

    /** Runs on a daemon thread, which is abandoned if it is not done in time. */
    CompletableFuture<Diagnosis> start() {
        return CompletableFuture.supplyAsync(
                        () -> Optional.of(run()),
                        Thread.ofPlatform().name("doctor-" + target.address()).daemon()::start)
                .completeOnTimeout(
                        Optional.empty(), (long) TIMEOUTS_PER_CHECK * client.timeoutMs(), TimeUnit.MILLISECONDS)
                .thenApply(result -> result.orElseGet(() -> new Diagnosis.Failed(
                        target,
                        isResolved
                                ? Dialer.silence(target)
                                : new StepFailure(
                                        Step.DNS, "DNS does not respond", "check the resolver of this machine"))));
    }

    private Diagnosis run() {
        try {
            return check();
        } catch (StepFailure failure) {
            return new Diagnosis.Failed(target, failure);
        }
    }

    private Diagnosis check() throws StepFailure {
        if (target.address().isEmpty()) {
            throw new StepFailure(
                    Step.IDENTITY,
                    target.broker() + " has replicas, but not this listener",
                    "add the listener to listeners on " + target.broker() + ", and restart it");
        }
        var dialer = new Dialer(target, client, kafka);
        isResolved = true;
        Target.Source source = target.source();
        ListenerProtocol protocol = dialer.detect(source == null ? ListenerProtocol.GRPC : source.protocol());
        if (source != null && protocol != source.protocol()) {
            throw new StepFailure(
                    Step.PROTOCOL,
                    "the port speaks " + protocol + " instead of " + source.protocol(),
                    "correct the port of " + target.option() + ", or its grpc.listener.names");
        }
        ListenerView view = protocol == ListenerProtocol.GRPC ? askGrpc(dialer) : askKafka(dialer);
        if (view.addresses().values().stream().allMatch(String::isEmpty)) {
            throw notServing("no broker advertises its listener");
        }
        List<String> warnings = new ArrayList<>();
        if (source != null) {
            checkIdentity(source, view);
        }
        if (!dialer.chain().isEmpty()) {
            findRisks(new PresentedChain(dialer.chain()))
                    .forEach(risk -> warnings.add(
                            risk + "; replace it in ssl.certificate.location on broker " + view.brokerId()));
        }
        return new Diagnosis.Passed(target, protocol, view, warnings);
    }

    /** Describes what this handshake has accepted, but a later one or another client may not. */
    private static List<String> findRisks(PresentedChain chain) {
        List<String> risks = new ArrayList<>();
        for (X509Certificate certificate : chain.path()) {
            Instant expiry = certificate.getNotAfter().toInstant();
            if (expiry.isBefore(Instant.now().plus(BrokerSecurity.EXPIRY_WARNING))) {
                risks.add("the certificate " + certificate.getSubjectX500Principal() + " expires at " + expiry);
            }
        }
        chain.weaknesses().forEach(weakness -> risks.add(weakness + ", so clients that use OpenSSL may reject it"));
        return risks;
    }

    private void checkIdentity(Target.Source source, ListenerView view) throws StepFailure {
        String remedy = "correct " + target.option() + ", or the proxy or port mapping behind that address";
        if (!view.clusterId().equals(source.bootstrap().clusterId())) {
            throw new StepFailure(Step.IDENTITY, "the address leads to another cluster, " + view.clusterId(), remedy);
        }
        if (view.brokerId() != source.brokerId()) {
            throw new StepFailure(
                    Step.IDENTITY,
                    "the address leads to broker " + view.brokerId(),
                    target.isShared() && source.protocol() == ListenerProtocol.GRPC
                            ? remedy + "; if it is a load balancer, set " + ClientSettings.SINGLE_ADDRESS
                                    + "=true in the clients"
                            : remedy);
        }
        for (var told : view.addresses().entrySet()) {
            String expected = source.bootstrap().addresses().getOrDefault(told.getKey(), "");
            if (!expected.isEmpty() && !expected.equals(told.getValue())) {
                throw new StepFailure(
                        Step.IDENTITY,
                        "the address leads to another listener, which has another address for broker " + told.getKey(),
                        remedy);
            }
        }
    }

    private ListenerView askKafka(Dialer dialer) throws StepFailure {
        Supplier<String> credentials = client.security().authorization();
        try (Socket socket =
                dialer.open(ListenerProtocol.KAFKA, client.security().isEncrypted())) {
            if (credentials != null) {
                String authorization = credentials.get();
                kafka.logIn(socket, client.saslMechanism(authorization), authorization);
            }
            return kafka.describe(socket);
        } catch (SaslException e) {
            throw loginFailure(String.valueOf(e.getMessage()));
        } catch (SocketTimeoutException _) {
            throw Dialer.silence(target);
        } catch (ProtocolException e) {
            throw notServing(String.valueOf(e.getMessage()));
        } catch (IOException _) {
            throw loginFailure("the broker closed the connection, as it does while it starts, or "
                    + (credentials == null ? "if it requires a login" : "after too many failed logins"));
        }
    }

    private ListenerView askGrpc(Dialer dialer) throws StepFailure {
        if (client.reliesOnScram()) {
            throw new StepFailure(
                    Step.LOGIN,
                    "gRPC has no SCRAM exchange, so the client would send the password itself",
                    "use a Kafka listener, or accept that with -X sasl.mechanism=PLAIN, preferably on a SASL_SSL listener");
        }
        ManagedChannel channel = GrpcChannels.builder(target.address(), client.security())
                .maxInboundMessageSize(MAX_METADATA_BYTES)
                .disableRetry()
                .build();
        try {
            String principal = SecurityServiceGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(client.timeoutMs(), TimeUnit.MILLISECONDS)
                    .getPrincipal(GetPrincipalRequest.getDefaultInstance())
                    .getPrincipal();
            return view(
                    principal,
                    MetadataServiceGrpc.newBlockingStub(channel)
                            .withDeadlineAfter(client.timeoutMs(), TimeUnit.MILLISECONDS)
                            .getMetadata(GetMetadataRequest.getDefaultInstance()));
        } catch (StatusRuntimeException e) {
            BrokerFailure failure = BrokerFailure.of(e);
            throw switch (failure.code()) {
                case UNAUTHENTICATED ->
                    failure.reason() == Reason.REASON_TLS_REQUIRED
                            ? dialer.tlsMismatch()
                            : loginFailure(failure.message());
                case DEADLINE_EXCEEDED -> Dialer.silence(target);
                default -> notServing(failure.message().lines().findFirst().orElse(""));
            };
        } finally {
            channel.shutdownNow();
        }
    }

    private static ListenerView view(String principal, GetMetadataResponse metadata) {
        SortedMap<Integer, String> addresses = new TreeMap<>();
        Set<Integer> down = new TreeSet<>();
        for (BrokerMetadata broker : metadata.getBrokersList()) {
            if (!broker.getEndpoint().isEmpty()) {
                addresses.put(broker.getId(), broker.getEndpoint());
            }
            if (!broker.getAlive()) {
                down.add(broker.getId());
            }
        }
        metadata.getTopicsList().stream()
                .flatMap(topic -> topic.getPartitionsList().stream())
                .flatMap(partition -> partition.getReplicasList().stream())
                .forEach(id -> addresses.putIfAbsent(id, ""));
        return new ListenerView(
                metadata.getClusterId(), metadata.getBrokerId(), metadata.getListener(), principal, addresses, down);
    }

    private StepFailure notServing(String cause) {
        return new StepFailure(
                Step.PROTOCOL,
                "the port does not serve clients: " + cause,
                "check that " + target.option() + " has the port of a client listener, not of peer.listener or"
                        + " http.listener, and that " + target.broker() + " has finished starting");
    }

    private StepFailure loginFailure(String cause) {
        return new StepFailure(
                Step.LOGIN,
                cause,
                target.securityRemedy(
                        "pass valid credentials with --user, --token-file or --cert, of a kind that the broker's"
                                + " authentication.methods allow, and the listener's -X security.protocol and -X sasl.mechanism",
                        "authentication.methods, sasl.enabled.mechanisms, ssl.ca.location and jwt.*"));
    }
}
