package dev.balsa.system.disaster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.objectstore.StoredObjects;
import dev.balsa.log.io.ObjectStore;
import dev.balsa.log.io.ObjectStore.Listed;
import dev.balsa.log.io.ObjectStoreProvider;
import dev.balsa.system.S3Server;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.ServiceLoader;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import software.amazon.awssdk.services.s3.S3Client;

/** The S3 store on versioned buckets of real servers. */
@Tag("full")
@Timeout(600)
class VersionedBucketTest {
    private static final String URL = "s3://" + S3Server.BUCKET + "/store";

    @TempDir
    Path directory;

    static ObjectStore open(S3Server server, String url) {
        return ServiceLoader.load(ObjectStoreProvider.class)
                .findFirst()
                .orElseThrow()
                .open(new ObjectStoreProvider.Settings(
                        URI.create(url), server.endpoint(), "", true, Duration.ofSeconds(60)));
    }

    @ParameterizedTest
    @CsvSource({"seaweedfs, weed", "minio, minio"})
    void listsTheCurrentAndTheEarlierObjects(String name, String program) throws IOException {
        try (S3Server server = S3Server.startInstalled(directory, name, program);
                S3Client root = server.client()) {
            server.systemProperties().forEach(System::setProperty);
            try {
                try (ObjectStore store = open(server, URL)) {
                    assertFalse(store.isVersioned());
                    store.put("a/1-unversioned", new byte[1]);
                    store.put("b/1-unversioned", new byte[1]);
                }
                root.putBucketVersioning(request -> request.bucket(S3Server.BUCKET)
                        .versioningConfiguration(versioning -> versioning.status("Enabled")));
                assertListings(server);
            } finally {
                server.systemProperties().keySet().forEach(System::clearProperty);
            }
        }
    }

    private static void assertListings(S3Server server) throws IOException {
        try (ObjectStore store = open(server, URL)) {
            assertTrue(store.isVersioned());
            assertEquals(Optional.empty(), store.lock("a/1-unversioned"));
            assertEquals(Duration.ZERO, store.defaultRetention());
            for (int i = 0; i < ObjectStore.PAGE_OBJECTS + 10; i++) {
                store.delete("b/2-deleted-" + i);
            }
            // The first page ends within the versions of 3-object.copy.
            for (int i = 0; i < ObjectStore.PAGE_OBJECTS - 5; i++) {
                store.put("a/2-overwritten", new byte[6]);
            }
            for (int i = 0; i < 8; i++) {
                store.put("a/3-object.copy", new byte[i]);
            }
            store.put("a/3-object", new byte[2]);
            store.put("a/3-object.copy", new byte[9]);
            store.put("b/3-object", new byte[3]);
            List<Listed> first = List.of(
                    new Listed("a/1-unversioned", 1),
                    new Listed("a/2-overwritten", 6),
                    new Listed("a/3-object", 2),
                    new Listed("a/3-object.copy", 9));
            List<Listed> second = List.of(new Listed("b/1-unversioned", 1), new Listed("b/3-object", 3));
            assertEquals(first, StoredObjects.list(store, "a/"));
            assertEquals(second, StoredObjects.list(store, "b/"));

            // The times of versions can be whole seconds.
            Instant before = Instant.now();
            Awaitility.await().until(() -> Instant.now().getEpochSecond() > before.getEpochSecond());
            store.delete("b/1-unversioned");
            store.put("b/3-object", new byte[4]);
            store.put("b/4-later", new byte[5]);
            store.delete("a/3-object.copy");

            assertEquals(
                    List.of(new Listed("b/3-object", 4), new Listed("b/4-later", 5)), StoredObjects.list(store, "b/"));
            assertEquals(first.subList(0, 3), StoredObjects.list(store, "a/"));
            try (ObjectStore past = open(server, URL + "?as-of=" + before)) {
                assertEquals(first, StoredObjects.list(past, "a/"));
                assertEquals(second, StoredObjects.list(past, "b/"));
                for (Listed object :
                        Stream.concat(first.stream(), second.stream()).toList()) {
                    assertEquals(OptionalLong.of(object.sizeBytes()), past.head(object.key()), object::key);
                    assertEquals(object.sizeBytes(), past.get(object.key(), 0, 99).length, object::key);
                }
                assertEquals(OptionalLong.empty(), past.head("b/4-later"));
            }
        }
    }
}
