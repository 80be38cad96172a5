package dev.balsa.system.memory;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.balsa.bench.fairness.HeldCall;
import dev.balsa.proto.v1.BrokerLimit;
import dev.balsa.system.memory.TenantRequests.Kind;
import io.grpc.reflection.v1.ServerReflectionResponse;
import io.grpc.reflection.v1.ServiceResponse;
import java.io.IOException;
import java.net.http.HttpClient;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntFunction;
import java.util.function.ToLongFunction;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.awaitility.core.ConditionTimeoutException;
import org.awaitility.core.ThrowingRunnable;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * For every method of every listener, a client without a login and then a tenant holds as many calls as it can,
 * unfinished and then unread. Meanwhile another principal and the administrator must be served on new connections from
 * the same address, and the limits must name the holder.
 *
 * <p>{@code -Dbalsa.held.rounds=REGEX} selects rounds by a part of their name, such as {@code HTTP2 FetchService/Fetch
 * tenant unread}.
 */
@Tag("full")
class HeldCallsTest {
    private static final Pattern SELECTED = Pattern.compile(System.getProperty("balsa.held.rounds", ""));
    /** Below the 10 s after which a broker closes stalled connections anyway. Clients may retry meanwhile. */
    private static final Duration TIMEOUT = Duration.ofSeconds(8);

    private static final String WITHOUT_LOGIN = "127.0.0.1 (not logged in)";
    private static final List<String> PAGES = List.of(
            "/metrics",
            "/healthz",
            "/readyz",
            "/",
            "/console.css",
            "/lib/uplot.js",
            "/unknown",
            "/balsa.v1.UnknownService/Unknown");
    /** Their paths are unknown to the HTTP listener. */
    private static final Pattern NOT_OVER_HTTP =
            Pattern.compile("(Health|ServerReflection|FaultService)/.*|.*/ProduceStream");

    private static final Set<ApiKeys> BEFORE_LOGIN =
            Set.of(ApiKeys.API_VERSIONS, ApiKeys.SASL_HANDSHAKE, ApiKeys.SASL_AUTHENTICATE);
    private static final String CONNECTIONS = "connections";
    private static final String MEMORY = "(request|fetch)-memory";
    private static final String HTTP_CALLS = "http-(waiting-)?calls";
    /** Fewer would mean that the attack has failed. */
    private static final int MIN_HELD = 8;

    /** Each has a broker of its own. They run at the same time, since a round often waits for a grace period. */
    private enum Protocol {
        GRPC,
        HTTP1,
        HTTP2,
        KAFKA
    }

    private interface Attack {
        void run(Holding holding) throws IOException;
    }

    /**
     * @param user null without a login
     * @param held counts what the client itself must see open; null if it cannot tell, or if the calls are rejected
     * @param limits for each of these patterns, a limit must name the client
     */
    private record Round(
            String name,
            int port,
            @Nullable String user,
            Attack attack,
            @Nullable ToLongFunction<Holding> held,
            List<String> limits) {
        String holder() {
            return user == null ? WITHOUT_LOGIN : "User:" + user;
        }
    }

    @TempDir
    Path home;

    private final AtomicInteger completedRounds = new AtomicInteger();

    @Test
    @Timeout(value = 60, unit = TimeUnit.MINUTES)
    void othersAreServedWhileOneClientHoldsAllItCan() throws Exception {
        assertEquals(
                TextCalls.METHODS.keySet(),
                TenantRequests.grpc().stream()
                        .map(TenantRequests.Request::method)
                        .collect(Collectors.toCollection(TreeSet::new)),
                "TenantRequests must cover every method");
        try (ExecutorService threads = Executors.newCachedThreadPool()) {
            List<String> failures = join(Arrays.stream(Protocol.values())
                    .map(protocol -> threads.submit(() -> run(protocol, threads)))
                    .toList());
            assertEquals("", String.join("\n", failures));
        }
        assertTrue(completedRounds.get() > 0, "no round matches " + SELECTED);
    }

    private static List<String> join(List<Future<List<String>>> results) throws Exception {
        List<String> failures = new ArrayList<>();
        for (Future<List<String>> result : results) {
            failures.addAll(result.get());
        }
        return failures;
    }

    private List<String> run(Protocol protocol, ExecutorService threads) throws Exception {
        List<String> failures = new ArrayList<>();
        try (HeldBroker broker = new HeldBroker(home.resolve(protocol.name()))) {
            broker.prepare();
            assertKnownServices(broker);
            var version = protocol == Protocol.HTTP2 ? HttpClient.Version.HTTP_2 : HttpClient.Version.HTTP_1_1;
            Map<String, ThrowingRunnable> visits = Map.of(
                    "shop over gRPC", broker::shopOverGrpc,
                    "shop over Kafka", broker::shopOverKafka,
                    "shop over HTTP", () -> broker.shopOverHttp(version),
                    "administrator over gRPC", broker::administerOverGrpc,
                    "administrator over HTTP", broker::administerOverHttp);
            assertEquals(List.of(), visit(visits, Duration.ofMinutes(1), threads), "without an attack");
            for (Round round : rounds(protocol, broker)) {
                if (SELECTED.matcher(round.name()).find() && broker.process.isAlive()) {
                    try {
                        play(round, broker, visits, threads)
                                .forEach(failure -> failures.add(round.name() + ": " + failure));
                    } catch (IOException e) {
                        failures.add(round.name() + ": " + e);
                    }
                    completedRounds.incrementAndGet();
                }
            }
            RequestFuzzTest.problems(broker.process).forEach(line -> failures.add(protocol + " broker: " + line));
            if (!broker.process.isAlive()) {
                failures.add(protocol + " broker has exited: "
                        + broker.process.log().lines().toList().reversed().stream()
                                .limit(5)
                                .toList());
            }
        }
        return failures;
    }

    private static void assertKnownServices(HeldBroker broker) {
        var served = (ServerReflectionResponse)
                broker.admin.call("ServerReflection/ServerReflectionInfo", "list_services:''");
        assertEquals(
                served.getListServicesResponse().getServiceList().stream()
                        .map(ServiceResponse::getName)
                        .collect(Collectors.toSet()),
                TextCalls.METHODS.values().stream()
                        .map(method -> method.getServiceName())
                        .collect(Collectors.toSet()));
    }

    private static List<String> play(
            Round round, HeldBroker broker, Map<String, ThrowingRunnable> visits, ExecutorService threads)
            throws Exception {
        List<String> failures = new ArrayList<>();
        String user = String.valueOf(round.user());
        // Hashing a password for every connection of every round would take most of the time.
        String authorization = round.name().contains("GetPrincipal") ? HeldBroker.login(user) : broker.token(user);
        long startNanos = System.nanoTime();
        try (Holding holding = new Holding(round.port(), round.user(), authorization)) {
            round.attack().run(holding);
            long heldNanos = System.nanoTime();
            failures.addAll(visit(visits, TIMEOUT, threads));
            long servedNanos = System.nanoTime();
            // Only now, to show that the others were served while the client still held its calls.
            ToLongFunction<Holding> held = round.held();
            long open = held == null ? 0 : held.applyAsLong(holding);
            if (held != null && open < MIN_HELD) {
                failures.add("the attack holds only " + open);
            }
            var named = new AtomicReference<>("");
            failures.addAll(eventually("the limits name the holder", TIMEOUT, () -> {
                List<BrokerLimit> limits = heldBy(round, broker);
                named.set(limits.stream()
                        .map(limit -> limit.getName() + " " + limit.getHolderUsed() + "/" + limit.getMax())
                        .toList()
                        .toString());
                for (String pattern : round.limits()) {
                    assertTrue(
                            limits.stream()
                                    .anyMatch(limit ->
                                            limit.getName().matches(pattern) && limit.getHolderUsed() >= MIN_HELD),
                            pattern + " is not among " + named);
                }
            }));
            System.out.printf(
                    "%s: %d open after %d ms, others served in %d ms; %s %s%n",
                    round.name(),
                    open,
                    TimeUnit.NANOSECONDS.toMillis(heldNanos - startNanos),
                    TimeUnit.NANOSECONDS.toMillis(servedNanos - heldNanos),
                    named,
                    failures);
        }
        failures.addAll(eventually(
                "the broker releases what the client held",
                Duration.ofSeconds(40),
                () -> assertEquals(
                        List.of(),
                        heldBy(round, broker).stream()
                                .map(BrokerLimit::getName)
                                .filter(name -> name.matches(CONNECTIONS + "|" + MEMORY + "|" + HTTP_CALLS))
                                .toList())));
        return failures;
    }

    private static List<BrokerLimit> heldBy(Round round, HeldBroker broker) {
        return broker.limits().stream()
                .filter(limit -> limit.getHolder().equals(round.holder()))
                .toList();
    }

    private static List<String> visit(Map<String, ThrowingRunnable> visits, Duration timeout, ExecutorService threads)
            throws Exception {
        return join(visits.entrySet().stream()
                .map(visit -> threads.submit(() -> eventually(visit.getKey(), timeout, visit.getValue())))
                .toList());
    }

    /** Returns the last failure, if no attempt has succeeded in time. */
    private static List<String> eventually(String name, Duration timeout, ThrowingRunnable attempt) {
        var last = new AtomicReference<>("no response");
        try {
            await().pollDelay(Duration.ZERO)
                    .pollInterval(Duration.ofMillis(100))
                    .atMost(timeout)
                    .dontCatchUncaughtExceptions()
                    .until(() -> {
                        try {
                            attempt.run();
                            return true;
                        } catch (Throwable e) {
                            // An attempt that the deadline has interrupted says less than the one before it.
                            if (!Thread.currentThread().isInterrupted() && !(e instanceof InterruptedException)) {
                                last.set(e.toString());
                            }
                            return false;
                        }
                    });
            return List.of();
        } catch (ConditionTimeoutException e) {
            return List.of(name + ": " + last.get());
        }
    }

    private static List<Round> rounds(Protocol protocol, HeldBroker broker) throws IOException {
        List<Round> rounds = new ArrayList<>();
        for (boolean hasLogin : List.of(false, true)) {
            for (boolean isFinished : List.of(false, true)) {
                var client = new Client(protocol, broker, hasLogin, isFinished);
                rounds.addAll(protocol == Protocol.KAFKA ? client.kafkaRounds() : client.callRounds());
            }
        }
        rounds.sort(Comparator.comparing(Round::name));
        return rounds;
    }

    /** One way to misbehave, which it applies to every method. */
    private record Client(Protocol protocol, HeldBroker broker, boolean hasLogin, boolean isFinished) {
        private String name(String method) {
            return protocol + " " + method + (hasLogin ? " tenant " : " stranger ")
                    + (isFinished ? "unread" : "unfinished");
        }

        private @Nullable String user(Kind kind) {
            return !hasLogin ? null : kind == Kind.MONITORING ? HeldBroker.MONITOR : HeldBroker.TENANT;
        }

        List<Round> callRounds() {
            List<Round> rounds = new ArrayList<>();
            TenantRequests.grpc()
                    .forEach(request -> rounds.add(protocol == Protocol.GRPC ? grpc(request) : api(request)));
            if (protocol != Protocol.GRPC) {
                PAGES.forEach(path -> rounds.add(http(
                        path, path.equals("/metrics") ? Kind.MONITORING : Kind.ALLOWED, HeldCall.get(path), false)));
            }
            return rounds;
        }

        private Round grpc(TenantRequests.Request request) {
            String path = TextCalls.method(request.method()).getFullMethodName();
            ByteString message =
                    TextCalls.parse(request.method(), request.text()).toByteString();
            List<HeldCall> calls = isFinished
                    ? List.of(HeldCall.grpc(path, message))
                    : List.of(
                            HeldCall.grpc(path, message).unfinishedAfter(0),
                            HeldCall.grpc(path, message, 1 << 20).unfinishedAfter(Integer.MAX_VALUE),
                            HeldCall.grpc(path, message).unfinishedAfter(Integer.MAX_VALUE));
            HeldCall login = HeldCall.grpc("balsa.v1.SecurityService/GetPrincipal", ByteString.EMPTY);
            // An error has no body, so a window of zero cannot hold it.
            boolean isHeld = request.method().startsWith("Health/")
                    || (hasLogin && (!isFinished || request.kind() != Kind.REJECTED));
            // A few searches take the tenant's whole share.
            boolean isSearching = isFinished && request.method().equals("SearchService/SearchRecords");
            // A single health check counts to the address, whoever sends it.
            boolean isCharged = isHeld && !(hasLogin && request.method().equals("Health/Check"));
            return new Round(
                    name(request.method()),
                    broker.process.port(),
                    user(request.kind()),
                    holding -> holding.holdGrpc(login, number -> calls.get(number % calls.size())),
                    isHeld && !isSearching ? Holding::openStreams : null,
                    isCharged ? List.of(CONNECTIONS, MEMORY) : List.of(CONNECTIONS));
        }

        private Round api(TenantRequests.Request request) {
            HeldCall call = HeldCall.json(
                    TextCalls.method(request.method()).getFullMethodName(),
                    TextCalls.json(request.method(), request.text()));
            // On HTTP/1.1, the kernel takes a small response, which ends the call.
            boolean staysOpen = !isFinished
                    || request.kind() == Kind.WAITING
                    || (protocol == Protocol.HTTP2 && request.kind() != Kind.REJECTED);
            return http(
                    request.method(),
                    request.kind(),
                    call,
                    hasLogin
                            && staysOpen
                            && !NOT_OVER_HTTP.matcher(request.method()).matches());
        }

        /** @param isCall other requests have no holder: their connections count as idle, and are closed first */
        private Round http(String method, Kind kind, HeldCall call, boolean isCall) {
            IntFunction<HeldCall> calls = number -> isFinished
                    ? call
                    : call.with("content-length", number % 4 == 0 ? "100000" : "1000")
                            .unfinishedAfter(1);
            HeldCall login = HeldCall.json("balsa.v1.SecurityService/GetPrincipal", "{}");
            List<String> limits = isCall ? List.of(HTTP_CALLS) : List.of();
            return protocol == Protocol.HTTP2
                    ? new Round(
                            name(method),
                            broker.httpPort(),
                            user(kind),
                            holding -> holding.holdHttp2(login, calls),
                            Holding::openStreams,
                            limits)
                    : new Round(
                            name(method),
                            broker.httpPort(),
                            user(kind),
                            holding -> holding.holdHttp1(calls),
                            isCall ? null : Holding::openHttp1Connections,
                            limits);
        }

        List<Round> kafkaRounds() throws IOException {
            List<Round> rounds = new ArrayList<>();
            try (KafkaSocket socket = new KafkaSocket(broker.kafkaPort())) {
                var served = (ApiVersionsResponseData)
                        socket.call(new ApiVersionsRequestData(), 0).data();
                socket.logIn(HeldBroker.ADMIN, HeldBroker.PASSWORD);
                var metadata = (MetadataResponseData) socket.call(new MetadataRequestData().setTopics(null), 12)
                        .data();
                Uuid topicId = metadata.topics().find("wide").topicId();
                for (ApiVersionsResponseData.ApiVersion api : served.apiKeys()) {
                    ApiKeys key = ApiKeys.forId(api.apiKey());
                    for (byte[] frame : TenantRequests.kafka(key, api.maxVersion(), topicId)) {
                        rounds.add(new Round(
                                name(key.name),
                                broker.kafkaPort(),
                                user(Kind.ALLOWED),
                                holding -> holding.holdKafka(key, frame, isFinished),
                                null,
                                kafkaLimits(key)));
                    }
                }
            }
            return rounds;
        }

        private List<String> kafkaLimits(ApiKeys key) {
            if (!isFinished) {
                return List.of(CONNECTIONS, MEMORY);
            }
            // Any other request closes a connection that has no login.
            return hasLogin || BEFORE_LOGIN.contains(key) ? List.of(CONNECTIONS) : List.of();
        }
    }
}
