package dev.balsa.s3;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import dev.balsa.log.io.ObjectStore;
import dev.balsa.log.io.ObjectStoreException;
import dev.balsa.log.io.ObjectStoreException.Kind;
import dev.balsa.log.io.ObjectStoreProvider.Settings;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The client against a server that is slow, silent or wrong. */
@Timeout(180)
class FaultyServerTest {
    private static final String SECRET = "very-secret";
    private static final Duration LONG_TIMEOUT = Duration.ofSeconds(60);

    private HttpServer server;

    @BeforeEach
    void start() throws IOException {
        System.setProperty("aws.accessKeyId", "id");
        System.setProperty("aws.secretAccessKey", SECRET);
        server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        server.start();
    }

    @AfterEach
    void stop() {
        server.stop(0);
        System.clearProperty("aws.accessKeyId");
        System.clearProperty("aws.secretAccessKey");
    }

    private ObjectStore store(Duration timeout) {
        return new S3ObjectStore(new Settings(
                URI.create("s3://bucket"),
                "http://127.0.0.1:" + server.getAddress().getPort(),
                "",
                true,
                timeout));
    }

    private void respond(int status, Map<String, String> headers, String body) {
        server.createContext("/", exchange -> {
            try (exchange) {
                headers.forEach(exchange.getResponseHeaders()::add);
                exchange.sendResponseHeaders(status, body.length());
                exchange.getResponseBody().write(body.getBytes(StandardCharsets.UTF_8));
            }
        });
    }

    @Test
    @Tag("full") // The upload must reach the server within the timeout that then ends it.
    void closesAnUploadThatTheServerDoesNotRead() throws Exception {
        CompletableFuture<InputStream> body = new CompletableFuture<>();
        server.createContext("/", exchange -> body.complete(exchange.getRequestBody()));
        byte[] content = new byte[24 << 20];
        AtomicReference<ByteArrayInputStream> sent = new AtomicReference<>();
        AtomicReference<Thread> sender = new AtomicReference<>();
        try (ObjectStore store = store(Duration.ofMillis(500))) {
            // The first attempts may time out while the SDK's classes load.
            while (!body.isDone()) {
                assertFails(
                        Kind.UNAVAILABLE,
                        "did not respond",
                        () -> store.put("a", content.length, () -> {
                            sender.set(Thread.currentThread());
                            sent.set(new ByteArrayInputStream(content));
                            return sent.get();
                        }));
            }
        }
        assertTrue(sent.get().available() > 0, "the body is streamed, not buffered");
        assertTrue(sender.get().join(LONG_TIMEOUT));
        assertThrows(IOException.class, body.get()::readAllBytes);
    }

    @Test
    void neverInterruptsAReadOfTheContent() throws Exception {
        CompletableFuture<Boolean> interrupted = new CompletableFuture<>();
        Thread caller = Thread.currentThread();
        // A request may time out before its read begins.
        while (!interrupted.isDone()) {
            try (TimedRequest timed = new TimedRequest(Duration.ofSeconds(1))) {
                InputStream body = timed.open(
                        () -> new InputStream() {
                            @Override
                            public int read() {
                                while (caller.getState() != Thread.State.BLOCKED
                                        && !Thread.currentThread().isInterrupted()) {
                                    LockSupport.parkNanos(1_000_000);
                                }
                                interrupted.complete(Thread.currentThread().isInterrupted());
                                return 0;
                            }
                        },
                        1);
                assertThrows(TimeoutException.class, () -> timed.run(0, body::read));
            }
        }
        assertFalse(interrupted.get());
    }

    @Test
    @Tag("full") // Real time has to pass.
    void downloadMayTakeLongerThanTheTimeoutWhileItAdvances() throws IOException {
        byte[] part = new byte[64 << 10];
        int parts = 48;
        server.createContext("/", exchange -> {
            try (exchange) {
                exchange.sendResponseHeaders(200, (long) parts * part.length);
                for (int i = 0; i < parts; i++) {
                    // Models a link of 256 KiB/s.
                    LockSupport.parkNanos(Duration.ofMillis(250).toNanos());
                    exchange.getResponseBody().write(part);
                    exchange.getResponseBody().flush();
                }
            }
        });
        try (ObjectStore store = store(Duration.ofSeconds(10))) {
            assertEquals(parts * part.length, store.get("a", 0, parts * part.length).length);
        }
    }

    @Test
    void downloadReportsItsProgress() throws IOException {
        respond(200, Map.of(), "x".repeat(150 << 10));
        var parts = new AtomicInteger();
        try (ObjectStore store = store(LONG_TIMEOUT)) {
            assertEquals(150 << 10, store.get("a", 0, 1 << 20, parts::incrementAndGet).length);
        }
        assertEquals(3, parts.get());
    }

    @Test
    void takesARangeFromAWholeObject() throws IOException {
        respond(200, Map.of(), "abcdef");
        assertEquals("cde", get(2, 3));
    }

    @Test
    void trustsContentRangeOverTheStatus() throws IOException {
        respond(200, Map.of("Content-Range", "bytes 2-5/6"), "cdef");
        assertEquals("cdef", get(2, 9));
    }

    @Test
    void shortResponseIsNoShortObject() {
        respond(206, Map.of("Content-Range", "bytes 2-5/6"), "cd");
        assertFails(Kind.UNAVAILABLE, "EOF", () -> get(2, 9));
    }

    @Test
    void foreignPageIsNoEmptyListing() {
        respond(200, Map.of(), "<html></html>");
        try (ObjectStore store = store(LONG_TIMEOUT)) {
            assertFails(Kind.UNAVAILABLE, "incomplete", () -> store.list("a/", ""));
        }
    }

    @ParameterizedTest
    @CsvSource({
        "301,PermanentRedirect,MISCONFIGURED,object.store.s3.region",
        "403,AccessDenied,MISCONFIGURED,s3:ListBucket",
        "404,'',MISCONFIGURED,object.store.url",
        "500,InternalError,UNAVAILABLE,InternalError"
    })
    void explainsErrorsWithoutQuotingThem(int status, String code, Kind kind, String text) {
        respond(status, Map.of(), "<Error><Code>" + code + "</Code><Message>" + SECRET + "</Message></Error>");
        assertFails(kind, text, () -> get(0, 1));
    }

    private String get(long position, int length) throws IOException {
        try (ObjectStore store = store(LONG_TIMEOUT)) {
            return new String(store.get("a", position, length), StandardCharsets.UTF_8);
        }
    }

    private static void assertFails(Kind kind, String text, Executable call) {
        ObjectStoreException error = assertThrows(ObjectStoreException.class, call);
        assertEquals(kind, error.kind(), error.getMessage());
        assertTrue(error.getMessage().contains(text), error.getMessage());
        assertFalse(error.getMessage().contains(SECRET));
        assertNull(error.getCause());
    }
}
