package dev.balsa.log.io;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.log.crash.CrashFs;
import dev.balsa.log.crash.PowerCutException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DirectoryObjectStoreTest {
    private static final Path ROOT = Path.of("/store");

    private static ObjectStore store(FileIo files, Path root, int day) {
        return new DirectoryObjectStore(
                files, root, () -> Instant.EPOCH.plus(Duration.ofDays(day)), new AtomicLong()::incrementAndGet);
    }

    private static CrashFs disk(long seed) throws IOException {
        CrashFs disk = new CrashFs(seed);
        disk.createDirectories(ROOT);
        disk.syncDirectory(ROOT.getParent());
        return disk;
    }

    @Test
    void powerCutLeavesAWholeObjectOrNone() throws IOException {
        byte[] content = new byte[10_000];
        Arrays.fill(content, (byte) 7);
        for (int seed = 0; seed < 400; seed++) {
            CrashFs disk = disk(seed);
            disk.cutAtOperation(disk.operations() + 1 + seed % 20);
            try {
                store(disk, ROOT, 0).put("a/b/c", content);
            } catch (PowerCutException e) {
                assertTrue(disk.isCut());
            }
            CrashFs after = disk.afterPowerCut(new SplittableRandom(seed));
            ObjectStore store = store(after, ROOT, 2);
            if (!disk.isCut() || store.head("a/b/c").isPresent()) {
                assertArrayEquals(content, store.get("a/b/c", 0, 20_000), "seed " + seed);
            }
            store.put("a/b/c", content);
            assertEquals(Set.of(ROOT.resolve("a/b/c")), after.contents().keySet(), "seed " + seed);
        }
    }

    @Test
    void readsFromAReadOnlyFileSystem() throws IOException {
        CrashFs disk = disk(0);
        store(disk, ROOT, 0).put("a/b", new byte[] {7});
        FileIo readOnly = new ForwardingFileIo(disk) {
            @Override
            protected FileHandle wrap(Path path, FileHandle file) {
                return file;
            }

            @Override
            public FileHandle open(Path path) throws IOException {
                throw new IOException("Read-only file system");
            }
        };
        ObjectStore store = store(readOnly, ROOT, 0);

        assertEquals(
                List.of(new ObjectStore.Listed("a/b", 1)), store.list("a/", "").objects());
        assertArrayEquals(new byte[] {7}, store.get("a/b", 0, 10));
    }

    @Test
    void continuesAListingAfterItsObjectsAreDeleted() throws IOException {
        CrashFs disk = disk(0);
        ObjectStore store = store(disk, ROOT, 0);
        for (int i = 0; i < 1_200; i++) {
            store.put(List.of("a/b/", "a/b-", "a/c/d/").get(i % 3) + i, new byte[0]);
        }
        ObjectStore.Page first = store.list("a/", "");
        ObjectStore.Page second = store.list("a/", first.nextToken());
        for (ObjectStore.Page page : List.of(first, second)) {
            assertEquals(second, store.list("a/", first.nextToken()));
            for (ObjectStore.Listed object : page.objects()) {
                store.delete(object.key());
            }
        }
        assertEquals(List.of(".tmp"), disk.list(ROOT));
    }

    @Test
    void hidesObjectsFromOtherUsers(@TempDir Path root) throws IOException {
        store(new NioFileIo(), root, 0).put("a/b", new byte[1]);
        for (String name : List.of("a", ".tmp")) {
            assertEquals("rwx------", PosixFilePermissions.toString(Files.getPosixFilePermissions(root.resolve(name))));
        }
    }
}
