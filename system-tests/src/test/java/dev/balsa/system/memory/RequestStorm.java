package dev.balsa.system.memory;

import static org.awaitility.Awaitility.await;

import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.AlterConfigsResponse;

/** Sends the largest requests over gRPC, HTTP and the Kafka protocol, and checks that every rejection is named. */
final class RequestStorm implements AutoCloseable {
    private static final int GRPC_CONNECTIONS = 12;
    private static final int MAX_HTTP_BODY_BYTES = 4 << 20;

    private final List<LargestRequests.Request> requests;
    private final List<byte[]> kafkaFrames;
    private final List<TextCalls> grpc;
    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final Queue<KafkaSocket> kafka = new ConcurrentLinkedQueue<>();
    private final int kafkaPort;
    private final int httpPort;
    private final AtomicInteger calls = new AtomicInteger();
    private final Set<String> violations = new ConcurrentSkipListSet<>();
    private final Map<String, Integer> outcomes = new ConcurrentSkipListMap<>();

    /** Connects at once, since a broker whose heap is full admits no further connections. */
    RequestStorm(
            List<LargestRequests.Request> requests,
            List<byte[]> kafkaFrames,
            String address,
            int kafkaPort,
            int httpPort)
            throws IOException {
        this.requests = requests;
        this.kafkaFrames = kafkaFrames;
        this.kafkaPort = kafkaPort;
        this.httpPort = httpPort;
        grpc = IntStream.range(0, GRPC_CONNECTIONS)
                .mapToObj(_ -> new TextCalls(address))
                .toList();
        grpc.forEach(connection -> connection.call("Health/Check", ""));
        for (int i = 0; i < kafkaFrames.size(); i++) {
            KafkaSocket socket = new KafkaSocket(kafkaPort);
            socket.call(new ApiVersionsRequestData(), 0);
            kafka.add(socket);
        }
    }

    Set<String> violations() {
        return violations;
    }

    Map<String, Integer> outcomes() {
        return outcomes;
    }

    /** Sends every request over each of its protocols, this many at a time. */
    void sendMixed(int concurrency) throws InterruptedException, ExecutionException {
        List<Callable<?>> all = new ArrayList<>();
        for (LargestRequests.Request request : requests) {
            all.add(() -> sendGrpc(request));
            all.add(() -> sendHttp(request));
        }
        kafkaFrames.forEach(frame -> all.add(() -> sendKafka(frame)));
        Collections.shuffle(all, new Random(concurrency));
        run(all, concurrency);
    }

    /** Sends many copies of one request at a time, for the small requests, whose responses can be large. */
    void sendCopies(int copies) throws InterruptedException, ExecutionException {
        for (LargestRequests.Request request : requests) {
            if (request.bytes().length < 1 << 10) {
                run(Collections.nCopies(copies, () -> sendGrpc(request)), copies);
            }
        }
        for (byte[] frame : kafkaFrames) {
            if (frame.length < 1 << 10) {
                run(Collections.nCopies(copies, () -> sendKafka(frame)), copies);
            }
        }
    }

    /** Requires that no gRPC request is throttled for ever. */
    void sendUntilServed() {
        for (LargestRequests.Request request : requests) {
            await(request.method() + " is served")
                    .pollDelay(Duration.ZERO)
                    .pollInSameThread()
                    .atMost(Duration.ofMinutes(1))
                    .until(() -> sendGrpc(request), outcome -> !outcome.reason().equals("THROTTLED"));
        }
    }

    private static void run(List<Callable<?>> tasks, int concurrency) throws InterruptedException, ExecutionException {
        try (ExecutorService threads =
                Executors.newFixedThreadPool(concurrency, Thread.ofVirtual().factory())) {
            for (Future<?> task : tasks.stream().<Future<?>>map(threads::submit).toList()) {
                task.get();
            }
        }
    }

    private TextCalls.Outcome sendGrpc(LargestRequests.Request request) {
        TextCalls.Outcome outcome = grpc.get(calls.incrementAndGet() % GRPC_CONNECTIONS)
                .start(request.method(), request.bytes())
                .join();
        outcomes.merge("gRPC " + (outcome.reason().isEmpty() ? outcome.code() : outcome.reason()), 1, Integer::sum);
        boolean isNamed = switch (outcome.reason()) {
            case "" -> outcome.code() == Status.Code.OK || outcome.message().contains("short of memory");
            case "INTERNAL" -> false;
            case "INVALID_REQUEST" -> !request.isValid() || outcome.message().contains("(limit ");
            default -> true;
        };
        if (!isNamed) {
            violations.add(request.method() + ": " + outcome);
        }
        return outcome;
    }

    private int sendHttp(LargestRequests.Request request) throws InterruptedException {
        MethodDescriptor<?, ?> method = TextCalls.method(request.method());
        if (!method.getFullMethodName().startsWith("balsa.")
                || method.getType() != MethodDescriptor.MethodType.UNARY
                || request.bytes().length > MAX_HTTP_BODY_BYTES) {
            return 0;
        }
        boolean isJson = request.bytes().length == 0;
        var call = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + httpPort + "/" + method.getFullMethodName()))
                .header("Content-Type", isJson ? "application/json" : "application/proto")
                .POST(
                        isJson
                                ? HttpRequest.BodyPublishers.ofString("{}")
                                : HttpRequest.BodyPublishers.ofByteArray(request.bytes()))
                .build();
        try {
            HttpResponse<String> response = http.send(
                    call,
                    head -> head.statusCode() == 200
                            ? HttpResponse.BodySubscribers.replacing("")
                            : HttpResponse.BodySubscribers.ofString(StandardCharsets.UTF_8));
            outcomes.merge("HTTP " + response.statusCode(), 1, Integer::sum);
            if (response.statusCode() == 500
                    || (response.statusCode() != 200 && !response.body().contains("\"message\""))) {
                violations.add("HTTP " + request.method() + ": " + response.statusCode() + " " + response.body());
            }
            return response.statusCode();
        } catch (IOException e) {
            // The broker closes connections beyond its limit, and those whose body it does not want.
            outcomes.merge("HTTP closed", 1, Integer::sum);
            return 0;
        }
    }

    private Set<Errors> sendKafka(byte[] frame) throws IOException {
        ApiKeys key = ApiKeys.forId(ByteBuffer.wrap(frame).getShort(Integer.BYTES));
        KafkaSocket pooled = kafka.poll();
        KafkaSocket socket = pooled == null ? new KafkaSocket(kafkaPort) : pooled;
        try {
            AbstractResponse response = socket.call(frame);
            // Kafka's own count throws if the response repeats a resource, as it does for a request that repeats one.
            Set<Errors> errors = response instanceof AlterConfigsResponse altered
                    ? altered.data().responses().stream()
                            .map(resource -> Errors.forCode(resource.errorCode()))
                            .collect(Collectors.toSet())
                    : response.errorCounts().keySet();
            errors.forEach(error -> outcomes.merge("Kafka " + error, 1, Integer::sum));
            if (errors.contains(Errors.UNKNOWN_SERVER_ERROR)) {
                violations.add(key + ": " + errors);
            }
            kafka.add(socket);
            return errors;
        } catch (IOException e) {
            // The protocol has no error for some rejections, so the broker closes the connection and logs why.
            outcomes.merge("Kafka closed " + key, 1, Integer::sum);
            if (e instanceof SocketTimeoutException) {
                violations.add(key + ": no response");
            }
            socket.close();
            return Set.of();
        }
    }

    @Override
    public void close() throws IOException {
        grpc.forEach(TextCalls::close);
        http.shutdownNow();
        for (KafkaSocket socket : kafka) {
            socket.close();
        }
    }
}
