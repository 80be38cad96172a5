package dev.balsa.broker.objectstore;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.config.ConfigException;
import dev.balsa.broker.config.ConfigReader;
import dev.balsa.broker.objectstore.ObjectStorage.Pool;
import dev.balsa.broker.objectstore.SharedObjectStorage.Expected;
import dev.balsa.broker.server.BrokerSettings;
import dev.balsa.log.io.ObjectStore;
import dev.balsa.log.io.ObjectStoreException;
import dev.balsa.log.io.ObjectStoreException.Kind;
import dev.balsa.proto.internal.v1.BackupManifest;
import dev.balsa.proto.internal.v1.StoredObject;
import dev.balsa.testing.MemoryObjectStore;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Real threads with a manual clock. */
@Timeout(60)
class ObjectStorageTest {
    private static final ObjectKeys KEYS = new ObjectKeys("c");

    private final AtomicLong nanos = new AtomicLong();
    private final BlockingQueue<Runnable> timers = new LinkedBlockingQueue<>();
    private final List<PooledObjectStorage> opened = new ArrayList<>();
    private final MemoryObjectStore store = new MemoryObjectStore();

    @AfterEach
    void close() {
        opened.forEach(PooledObjectStorage::close);
    }

    @Test
    void silentStoreFailsRunningQueuedAndNewTasksOfOnePool() throws Exception {
        PooledObjectStorage storage = pooled(store);
        CountDownLatch hung = new CountDownLatch(2);
        Runnable release = store.block(call -> {
            hung.countDown();
            return call.key().equals("hangs");
        });
        var tasks = Stream.generate(() -> storage.submit(Pool.UPLOAD, objects -> {
                    objects.head("hangs");
                    objects.put("late", new byte[1]);
                    return true;
                }))
                .limit(5)
                .toList();
        hung.await();
        advance(29);
        assertTrue(tasks.stream().noneMatch(CompletableFuture::isDone));
        advance(2);
        tasks.forEach(task -> assertFails(Kind.UNAVAILABLE, "did not respond", task));
        assertFails(Kind.UNAVAILABLE, "earlier requests", upload(storage));
        assertNotEquals(Optional.empty(), storage.stats().outage());
        storage.submit(Pool.READ, objects -> objects.head("other")).get();

        release.run();
        Awaitility.await()
                .untilAsserted(() -> assertDoesNotThrow(() -> upload(storage).get()));
        assertEquals(Set.of("a"), store.contents("").keySet());
        assertEquals(Optional.empty(), storage.stats().outage());
    }

    @ParameterizedTest
    @CsvSource({"true", "false"})
    void timeoutIsReportedAsFailingReadsOnlyIfAReadTimedOut(boolean isRead) throws Exception {
        PooledObjectStorage storage = pooled(store);
        CountDownLatch hung = new CountDownLatch(1);
        Runnable release = store.block(_ -> {
            hung.countDown();
            return true;
        });
        CompletableFuture<?> task = storage.submit(Pool.UPLOAD, objects -> {
            if (isRead) {
                objects.head("a");
            } else {
                objects.put("a", new byte[1]);
            }
            return true;
        });
        hung.await();
        advance(31);
        assertFails(Kind.UNAVAILABLE, "did not respond", task);
        assertNotEquals(Optional.empty(), storage.stats().outage());
        assertEquals(isRead, storage.stats().outage().orElseThrow().affectsReads());
        release.run();
    }

    @Test
    void slowUploadSucceedsWhileItAdvances() throws Exception {
        CompletableFuture<Boolean> watched = new CompletableFuture<>();
        InputStream slow = new ByteArrayInputStream(new byte[9]) {
            @Override
            public synchronized int read(byte[] target, int offset, int length) {
                watched.join();
                advance(20);
                return super.read(target, offset, Math.min(1, length));
            }
        };
        var task = pooled(store).submit(Pool.UPLOAD, objects -> {
            objects.put("a", 9, () -> slow);
            return true;
        });
        watched.complete(true);
        assertTrue(task.get());
    }

    @Test
    void slowDownloadSucceedsWhileItAdvances() throws Exception {
        CompletableFuture<Boolean> watched = new CompletableFuture<>();
        var slow = (ObjectStore) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {ObjectStore.class}, (_, method, arguments) -> {
                    if (method.getName().equals("get")) {
                        watched.join();
                        for (int part = 0; part < 3; part++) {
                            advance(20);
                            ((Runnable) arguments[3]).run();
                        }
                    }
                    return method.invoke(store, arguments);
                });
        store.put("a", new byte[9]);
        var task =
                pooled(new CheckedStore(slow, () -> {}, () -> {})).submit(Pool.READ, objects -> objects.get("a", 0, 9));
        watched.complete(true);
        assertEquals(9, task.get().length);
    }

    @Test
    void closeDoesNotWaitForTheStore() {
        Runnable release = store.block(_ -> true);
        PooledObjectStorage storage = pooled(store);
        CompletableFuture<?> task = upload(storage);
        storage.close();
        assertFails(Kind.UNAVAILABLE, "stopping", task);
        release.run();
    }

    @Test
    void privateDirectoriesAreUsableOnNoNode() throws Exception {
        SharedObjectStorage first = node(1, store);
        SharedObjectStorage second = node(2, new MemoryObjectStore());
        first.mark("id").get();
        advance(11);
        assertFails(Kind.MISCONFIGURED, "not this cluster's", upload(second));
        assertFails(Kind.UNAVAILABLE, "nodes [2, 3]", upload(first));
        assertEquals(Map.of(), store.contents("a"));
        assertTrue(first.stats().outage().orElseThrow().message().contains("nodes [2, 3]"));
    }

    @Test
    void emptiedStoreIsNeitherWrittenNorBelieved() throws Exception {
        SharedObjectStorage first = node(1, store);
        SharedObjectStorage second = node(2, store);
        List<ObjectStorage.Task<?>> tasks = List.of(
                objects -> objects.get("a", 0, 1),
                objects -> objects.head("a"),
                objects -> objects.list("b/", ""),
                objects -> {
                    objects.put("a", new byte[1]);
                    return true;
                });
        for (ObjectStorage.Task<?> task : tasks) {
            // The remedy for a lost store. Node 3 stays down.
            store.put(KEYS.markers() + "id", new byte[0]);
            Awaitility.await().pollInterval(Duration.ofMillis(10)).untilAsserted(() -> {
                advance(11);
                second.tick();
                assertDoesNotThrow(() -> upload(first).get());
            });
            store.contents("").keySet().forEach(store::lose);
            assertFails(Kind.MISCONFIGURED, KEYS.markers() + "id", first.submit(Pool.UPLOAD, task));
        }
    }

    @Test
    void corruptionIsDetectedAndOnlyThenOverwritten() throws IOException {
        byte[] content = new byte[4 << 20];
        StoredObject object = StoredObjects.write(store, "a", content);
        byte[] stored = store.contents("").get("a");
        StoredObjects.write(store, "a", content);
        assertSame(stored, store.contents("").get("a"));
        StoredObjects.writeManifest(
                store, "m", BackupManifest.newBuilder().setContents(object).build());
        assertEquals(object, StoredObjects.readManifest(store, "m").getContents());

        store.corrupt("a", 7);
        store.corrupt("m", 6);
        for (Executable read : List.<Executable>of(
                () -> StoredObjects.read(store, object),
                () -> StoredObjects.verify(store, object),
                () -> StoredObjects.readManifest(store, "m"),
                () -> StoredObjects.read(
                        store, object.toBuilder().setKey("../a").build()))) {
            assertEquals(
                    Kind.CORRUPT, assertThrows(ObjectStoreException.class, read).kind());
        }
        assertArrayEquals(content, StoredObjects.read(store, StoredObjects.write(store, "a", content)));
    }

    @ParameterizedTest
    @CsvSource({
        "url,s3://id:secret@bucket",
        "url,s3://id:secret/x@bucket",
        "url,s3://bucket?key=secret",
        "url,file:secret",
        "s3.endpoint,https://id:secret@host"
    })
    void invalidUrlIsNotRepeated(String option, String url) {
        ConfigReader reader = new ConfigReader(BrokerSettings.OPTIONS).overrides(Map.of("object.store." + option, url));
        assertFalse(
                assertThrows(ConfigException.class, reader::read).getMessage().contains("secret"));
    }

    private PooledObjectStorage pooled(ObjectStore objects) {
        opened.add(new PooledObjectStorage(
                objects,
                new SourceStores(_ -> store),
                "memory:",
                KEYS,
                Duration.ofSeconds(30),
                (_, threads, _) -> Executors.newFixedThreadPool(threads),
                nanos::get,
                (task, _) -> timers.add(task)));
        return opened.getLast();
    }

    private SharedObjectStorage node(int id, ObjectStore objects) {
        return new SharedObjectStorage(
                pooled(objects),
                id,
                () -> new Expected("id", List.of(1, 2, 3)),
                () -> false,
                nanos::get,
                (task, _) -> timers.add(task));
    }

    private void advance(int seconds) {
        nanos.addAndGet(TimeUnit.SECONDS.toNanos(seconds));
        List<Runnable> due = new ArrayList<>();
        timers.drainTo(due);
        due.forEach(Runnable::run);
    }

    private static CompletableFuture<?> upload(ObjectStorage storage) {
        return storage.submit(Pool.UPLOAD, objects -> StoredObjects.write(objects, "a", new byte[1]));
    }

    private static void assertFails(Kind kind, String text, CompletableFuture<?> task) {
        var error = assertInstanceOf(
                ObjectStoreException.class,
                assertThrows(ExecutionException.class, task::get).getCause());
        assertEquals(kind, error.kind());
        assertTrue(error.getMessage().contains(text), error.getMessage());
    }
}
