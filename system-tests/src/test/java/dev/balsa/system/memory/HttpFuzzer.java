package dev.balsa.system.memory;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonParser;
import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.util.JsonFormat;
import io.grpc.MethodDescriptor;
import io.grpc.protobuf.ProtoMethodDescriptorSupplier;
import java.io.IOException;
import java.io.StringReader;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.Semaphore;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Sends generated requests to the HTTP API, as JSON with random mistakes or in binary, and checks every response. */
final class HttpFuzzer implements AutoCloseable {
    private static final int MAX_CALLS = 32;
    private static final int MAX_BODY_BYTES = 4 << 20;
    private static final int MAX_PRINTED_BYTES = 64 << 10;
    private static final Pattern TOKEN = Pattern.compile("\"[^\"]*\"|[\\w.-]+|\\S");
    private static final List<String> ODD_TOKENS = List.of(
            "",
            "null",
            "true",
            "{}",
            "[]",
            "[null]",
            ",",
            "\"",
            "-1",
            "0.5",
            "1e999",
            "1e1000",
            "\"NaN\"",
            "\"\\ud800\"",
            "\"\\u12\"",
            "\"valueJson\"",
            "\"keyText\"",
            "9".repeat(5_000),
            "[".repeat(65));
    private static final List<String> QUERIES =
            List.of("", "", "", "?values=json", "?values=text", "?keys=json&headers=json", "?values=%ff");

    private final HttpClient client =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final Semaphore permits = new Semaphore(MAX_CALLS);
    private final Queue<String> violations = new ConcurrentLinkedQueue<>();
    private final Set<String> served = new ConcurrentSkipListSet<>();
    private final String address;
    private final List<MethodDescriptor<?, ?>> methods;
    private final Random random;
    private final RequestGenerator generator;

    HttpFuzzer(String address, List<MethodDescriptor<?, ?>> targets, long seed) {
        this.address = address;
        methods = targets.stream()
                .filter(method -> method.getFullMethodName().startsWith("balsa."))
                .toList();
        random = new Random(seed);
        generator = new RequestGenerator(random, /* producerId= */ 1L << 40);
    }

    /** Starts one call, waiting while too many are open. */
    void call() throws IOException, InterruptedException {
        MethodDescriptor<?, ?> method = pick(methods);
        Descriptor type = ((ProtoMethodDescriptorSupplier) method.getSchemaDescriptor())
                .getMethodDescriptor()
                .getInputType();
        byte[] binary = generator.next(type);
        Optional<String> json = toJson(type, binary).map(this::mutate);
        byte[] body = json.map(text -> text.getBytes(StandardCharsets.UTF_8)).orElse(binary);
        boolean mayWait = generator.mayWait() || !method.getType().serverSendsOneMessage();
        String contentType = json.isPresent() ? "json" : pick(List.of("proto", "proto", "json", "connect+proto"));
        send(method.getFullMethodName(), pick(QUERIES), contentType, body, mayWait);
    }

    /** Sends the largest bodies at once, to check that the broker stays within its memory budget. */
    void flood() throws InterruptedException {
        String elements = "{},".repeat(MAX_BODY_BYTES / 3 - 100) + "{}";
        List<byte[]> bodies = Stream.of(
                        elements, "{\"valueJson\":[" + elements + "]}", "{\"valueText\":\"\u4e16" + elements + "\"}")
                .map(records -> ("{\"writes\":[{\"records\":{\"records\":[" + records + "]}}]}")
                        .getBytes(StandardCharsets.UTF_8))
                .toList();
        for (int i = 0; i < MAX_CALLS; i++) {
            send("balsa.v1.ProduceService/Produce", "", "json", bodies.get(i % bodies.size()), false);
        }
        // Further calls would slow the uploads while competing for their memory, and the broker would evict them.
        awaitCalls();
    }

    private void send(String method, String query, String contentType, byte[] body, boolean mayWait)
            throws InterruptedException {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create("http://" + address + "/" + method + query))
                .timeout(Duration.ofSeconds(90))
                .header("Content-Type", "application/" + contentType)
                .POST(HttpRequest.BodyPublishers.ofByteArray(body, 0, Math.min(body.length, MAX_BODY_BYTES + 1)));
        if (mayWait) {
            request.header("Connect-Timeout-Ms", "200");
        }
        String shown = new String(body, 0, Math.min(body.length, 300), StandardCharsets.UTF_8);
        permits.acquire();
        client.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString())
                .thenAccept(response -> check(method, response))
                .whenComplete((_, error) -> {
                    if (error != null) {
                        violations.add(method + ": " + error + "; request: " + shown);
                    }
                    permits.release();
                });
    }

    private void check(String method, HttpResponse<String> response) {
        String body = response.body();
        assertFalse(response.statusCode() == 500 || body.contains("\"reason\":\"INTERNAL\""), body);
        if (response.statusCode() == 200) {
            served.add(method);
        } else {
            assertTrue(body.startsWith("{\"code\":"), body);
        }
        if (response.headers().firstValue("Content-Type").orElseThrow().endsWith("json")) {
            body.lines().forEach(line -> {
                var reader = new JsonReader(new StringReader(line));
                reader.setStrictness(Strictness.STRICT);
                assertTrue(JsonParser.parseReader(reader).isJsonObject(), line);
            });
        }
    }

    /** Empty for a corrupt or huge message, which is sent as it is. */
    private static Optional<String> toJson(Descriptor type, byte[] binary) {
        try {
            return binary.length > MAX_PRINTED_BYTES
                    ? Optional.empty()
                    : Optional.of(JsonFormat.printer().print(DynamicMessage.parseFrom(type, binary)));
        } catch (InvalidProtocolBufferException corrupt) {
            return Optional.empty();
        }
    }

    private String mutate(String json) {
        String spelled = json.replace("\"value\":", pick(List.of("\"value\":", "\"valueText\":", "\"valueJson\":")));
        if (random.nextInt(3) > 0) {
            return spelled;
        }
        var token = pick(TOKEN.matcher(spelled).results().toList());
        return spelled.substring(0, token.start()) + pick(ODD_TOKENS) + spelled.substring(token.end());
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    /** Waits for all open calls, and returns the first few violations. */
    List<String> finish() throws InterruptedException {
        awaitCalls();
        return violations.stream().limit(5).toList();
    }

    private void awaitCalls() throws InterruptedException {
        permits.acquire(MAX_CALLS);
        permits.release(MAX_CALLS);
    }

    /** The methods that have responded with status 200. */
    Set<String> served() {
        return served;
    }

    @Override
    public void close() {
        client.shutdownNow();
    }
}
