package dev.balsa.system;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertIterableEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.objectstore.ListingPages;
import dev.balsa.broker.objectstore.StoredObjects;
import dev.balsa.log.io.DirectoryObjectStore;
import dev.balsa.log.io.NioFileIo;
import dev.balsa.log.io.ObjectStore;
import dev.balsa.log.io.ObjectStoreException;
import dev.balsa.log.io.ObjectStoreException.Kind;
import dev.balsa.log.io.ObjectStoreProvider;
import dev.balsa.log.io.ObjectStoreProvider.Settings;
import dev.balsa.testing.MemoryObjectStore;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Random;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What the broker expects of every store. */
@Tag("full")
class ObjectStoreContractTest {
    @TempDir
    static Path directory;

    private static S3Server server;

    @BeforeAll
    static void start() throws IOException {
        server = S3Server.start(directory.resolve("s3"));
        server.systemProperties().forEach(System::setProperty);
    }

    @AfterAll
    static void stop() {
        server.systemProperties().keySet().forEach(System::clearProperty);
        server.close();
    }

    static List<ObjectStore> stores() throws IOException {
        return List.of(
                new MemoryObjectStore(),
                directory(Files.createTempDirectory(directory, "store")),
                s3(S3Server.BUCKET + "/nested/" + UUID.randomUUID()));
    }

    private static ObjectStore directory(Path root) {
        return new DirectoryObjectStore(new NioFileIo(), root, InstantSource.system(), new Random()::nextLong);
    }

    private static ObjectStore s3(String path) {
        return ServiceLoader.load(ObjectStoreProvider.class)
                .findFirst()
                .orElseThrow()
                .open(new Settings(URI.create("s3://" + path), server.endpoint(), "", true, Duration.ofSeconds(60)));
    }

    @ParameterizedTest
    @MethodSource("stores")
    void readsRanges(ObjectStore store) throws IOException {
        for (int size : new int[] {0, 1, 3_000_001}) {
            byte[] content = new byte[size];
            new Random(size).nextBytes(content);
            store.put("a/b.log", content);
            assertEquals(OptionalLong.of(size), store.head("a/b.log"));
            for (int position : new int[] {0, size / 2, size, size + 5}) {
                for (int length : new int[] {0, 7, size + 1}) {
                    assertArrayEquals(
                            Arrays.copyOfRange(content, Math.min(position, size), Math.min(position + length, size)),
                            store.get("a/b.log", position, length));
                }
            }
        }
    }

    @ParameterizedTest
    @MethodSource("stores")
    void copyOutlivesItsOriginal(ObjectStore store) throws IOException {
        store.put("a/from", new byte[] {1, 2});
        store.copy("a/from", "b/c/to");
        store.delete("a/from");
        store.delete("a/from");
        assertArrayEquals(new byte[] {1, 2}, store.get("b/c/to", 0, 9));
        assertEquals(OptionalLong.empty(), store.head("a/from"));
        assertFails(Kind.NOT_FOUND, "a/from", () -> store.get("a/from", 0, 1));
        assertFails(Kind.NOT_FOUND, "a/from", () -> store.copy("a/from", "b/again"));
        assertEquals(List.of(), StoredObjects.list(store, "a/"));
    }

    @ParameterizedTest
    @MethodSource("stores")
    void listsOnlyItsPrefix(ObjectStore store) throws IOException {
        assertLists(store, 6);
    }

    @ParameterizedTest
    @MethodSource("stores")
    void listsSeveralPages(ObjectStore store) throws IOException {
        assertLists(store, ObjectStore.PAGE_OBJECTS + 20);
    }

    /** The collector deletes objects while it lists them, and a store's own prefix need not be the bucket's first. */
    @ParameterizedTest
    @MethodSource("stores")
    void listingContinuesAfterADeletedKeyAndAnotherFolder(ObjectStore store) throws IOException {
        store.put("backups/other", new byte[1]);
        List<String> keys = IntStream.range(0, ObjectStore.PAGE_OBJECTS + 20)
                .mapToObj(i -> "clusters/" + i % 12 + "/" + i + ".log")
                .toList();
        for (String key : keys) {
            store.put(key, new byte[3]);
        }
        Set<String> listed = new HashSet<>();
        int count = 0;
        for (var pages = new ListingPages("clusters/"); pages.hasNext(); count++) {
            List<ObjectStore.Listed> page = pages.next(store);
            page.forEach(object -> listed.add(object.key()));
            if (count < 2 && pages.hasNext()) {
                store.delete(page.getLast().key());
            }
        }
        assertTrue(count > 1);
        assertEquals(Set.copyOf(keys), listed);
    }

    private static void assertLists(ObjectStore store, int count) throws IOException {
        assertEquals(List.of(), StoredObjects.list(store, "a/"));
        List<String> keys = IntStream.range(0, count)
                .mapToObj(i -> "a/" + i % 12 + "/" + i + ".log")
                .sorted()
                .toList();
        for (String key : keys) {
            store.put(key, new byte[3]);
        }
        store.put("ab/other", new byte[1]);
        assertIterableEquals(
                keys.stream().map(key -> new ObjectStore.Listed(key, 3)).toList(), StoredObjects.list(store, "a/"));
    }

    @ParameterizedTest
    @MethodSource("stores")
    void rejectsBadInput(ObjectStore store) throws IOException {
        IOException local = new IOException("bad sector");
        assertSame(
                local,
                assertThrows(
                        IOException.class,
                        () -> store.put("a/b", 9, () -> new InputStream() {
                            @Override
                            public int read() throws IOException {
                                throw local;
                            }
                        })));
        assertThrows(IOException.class, () -> store.put("a/b", 9, () -> new ByteArrayInputStream(new byte[8])));
        assertNotEquals(OptionalLong.of(9), store.head("a/b"));
        for (String key : List.of("", "/a", "a/", "a//b", "../a", "a/../../b", "a b")) {
            assertThrows(IllegalArgumentException.class, () -> store.put(key, new byte[1]));
        }
    }

    @Test
    void missingBucketOrDirectoryIsNoMissingObject() {
        Path missing = directory.resolve("missing");
        for (ObjectStore store : List.of(directory(missing), s3("missing"))) {
            try (store) {
                assertMisconfigured(store, "object.store.url");
            }
        }
        assertFails(Kind.MISCONFIGURED, "mount", () -> directory(missing).put("a/b", new byte[1]));
        assertFalse(Files.exists(missing));
    }

    @ParameterizedTest
    @ValueSource(strings = {"aws.accessKeyId", "aws.secretAccessKey"})
    void namesWrongCredentials(String property) {
        String right = System.setProperty(property, "wrong");
        try (ObjectStore store = s3(S3Server.BUCKET)) {
            assertMisconfigured(store, "credentials");
            assertFails(Kind.MISCONFIGURED, "credentials", () -> store.put("a/b", new byte[1]));
        } finally {
            System.setProperty(property, right);
        }
    }

    private static void assertMisconfigured(ObjectStore store, String remedy) {
        assertFails(Kind.MISCONFIGURED, remedy, () -> store.head("a/b"));
        assertFails(Kind.MISCONFIGURED, remedy, () -> store.get("a/b", 0, 1));
        assertFails(Kind.MISCONFIGURED, remedy, () -> store.list("a/", ""));
    }

    private static void assertFails(Kind kind, String text, Executable call) {
        ObjectStoreException error = assertThrows(ObjectStoreException.class, call);
        assertEquals(kind, error.kind(), error.getMessage());
        assertTrue(error.getMessage().contains(text), error.getMessage());
    }
}
