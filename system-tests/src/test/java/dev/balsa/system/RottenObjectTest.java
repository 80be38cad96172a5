package dev.balsa.system;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.balsa.broker.objectstore.StoredObjects;
import dev.balsa.log.io.ObjectStore;
import dev.balsa.log.io.ObjectStoreException;
import dev.balsa.log.io.ObjectStoreException.Kind;
import dev.balsa.log.io.ObjectStoreProvider;
import dev.balsa.proto.internal.v1.StoredObject;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import java.util.ServiceLoader;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The broker's reads through the S3 client, from a server that reports rotten data as MinIO does. */
@Tag("full")
@Timeout(180)
class RottenObjectTest {
    private static final byte[] CONTENT = new byte[100];
    private static final StoredObject OBJECT = StoredObjects.describe("clusters/a/b.contents", CONTENT);

    private HttpServer server;
    private ObjectStore store;

    @BeforeEach
    void start() throws IOException {
        System.setProperty("aws.accessKeyId", "id");
        System.setProperty("aws.secretAccessKey", "secret");
        server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        server.start();
        store = ServiceLoader.load(ObjectStoreProvider.class)
                .findFirst()
                .orElseThrow()
                .open(new ObjectStoreProvider.Settings(
                        URI.create("s3://bucket"),
                        "http://127.0.0.1:" + server.getAddress().getPort(),
                        "",
                        true,
                        Duration.ofSeconds(60)));
    }

    @AfterEach
    void stop() {
        store.close();
        server.stop(0);
        System.clearProperty("aws.accessKeyId");
        System.clearProperty("aws.secretAccessKey");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void objectThatCannotBeReadIsCorrupt(boolean endsEarly) throws IOException {
        server.createContext("/", exchange -> {
            String path = exchange.getRequestURI().getPath();
            if (!path.contains(OBJECT.getKey())) {
                fail(exchange, 404, "NoSuchKey");
            } else if (path.endsWith(".copy") || exchange.getRequestMethod().equals("HEAD")) {
                respond(exchange, 200, CONTENT);
            } else if (endsEarly) {
                exchange.getResponseHeaders().add("Content-Range", "bytes 0-99/100");
                respond(exchange, 206, new byte[CONTENT.length / 2]);
            } else {
                fail(exchange, 503, "SlowDownRead");
            }
        });
        assertEquals(Optional.empty(), StoredObjects.findCorruption(store, OBJECT, /* reads= */ false));
        assertFalse(StoredObjects.isIntact(store, OBJECT));
        assertEquals(CONTENT.length, StoredObjects.read(store, OBJECT).length, "the second copy");
    }

    @Test
    void overloadedServerCorruptsNoObject() {
        server.createContext("/", exchange -> fail(exchange, 503, "SlowDownRead"));
        var error = assertThrows(ObjectStoreException.class, () -> StoredObjects.verify(store, OBJECT));
        assertEquals(Kind.UNAVAILABLE, error.kind());
        assertTrue(error.toString().contains("503"), error::toString);
    }

    private static void fail(HttpExchange exchange, int status, String code) throws IOException {
        respond(exchange, status, ("<Error><Code>" + code + "</Code></Error>").getBytes(StandardCharsets.UTF_8));
    }

    private static void respond(HttpExchange exchange, int status, byte[] body) throws IOException {
        try (exchange) {
            if (exchange.getRequestMethod().equals("HEAD")) {
                exchange.getResponseHeaders().add("Content-Length", Integer.toString(body.length));
                exchange.sendResponseHeaders(status, -1);
            } else {
                exchange.sendResponseHeaders(status, body.length);
                exchange.getResponseBody().write(body);
            }
        }
    }
}
