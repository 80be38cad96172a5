package dev.balsa.broker.replication.statemachine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.replication.store.StateKeys;
import dev.balsa.broker.replication.store.StateRows;
import dev.balsa.broker.replication.store.StateStore;
import dev.balsa.broker.replication.store.StateStore.Family;
import dev.balsa.broker.testing.TestState;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.log.SnapshotChunk;
import dev.balsa.raft.log.SnapshotMetadata;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.raft.runtime.SnapshotReader;
import dev.balsa.testing.MemoryStateStore;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares a table that evicts with a plain map, through checkpoints, uncommitted states, restarts and snapshots. */
class CachedTableTest {
    private static final RaftGroupId GROUP = new RaftGroupId(1);
    private static final int VALUE_BYTES = 100;
    private static final int CACHE_BYTES = 10 * VALUE_BYTES;
    /** The last two are ordered differently in UTF-16. */
    private static final List<String> PREFIXES = List.of("a", "\uFF21", "\uD835\uDC00");

    private record Version(Checkpoint<CachedTable<Integer>> checkpoint, SortedMap<String, Integer> expected) {}

    /** Values that are divisible by 50 are active. */
    private static final class Numbers extends CachedState<CachedTable<Integer>, Integer> {
        private static final CachedTable.Weigher<Integer> WEIGHER = new CachedTable.Weigher<>() {
            @Override
            public long sizeBytes(Integer value) {
                return VALUE_BYTES;
            }

            @Override
            public boolean isIdle(Integer value) {
                return value % 50 != 0;
            }
        };
        private static final byte[] TABLE = StateKeys.table(GROUP, (byte) 2);

        Numbers(StateStore store) throws IOException {
            super(store, TestState.snapshots(), GROUP, CachedTable.empty(WEIGHER), CACHE_BYTES);
            load();
        }

        private static byte[] key(String name) {
            return StateKeys.row(GROUP, (byte) 2, name);
        }

        private static String name(byte[] key) {
            return new String(key, TABLE.length, key.length - TABLE.length, StandardCharsets.UTF_8);
        }

        @Override
        protected CachedTable<Integer> table(CachedTable<Integer> state) {
            return state;
        }

        @Override
        protected CachedTable<Integer> withTable(CachedTable<Integer> state, CachedTable<Integer> table) {
            return table;
        }

        @Override
        protected void diff(CachedTable<Integer> before, CachedTable<Integer> after, RowWriter rows) {
            for (String name : after.changedSince(before)) {
                Integer value = after.get(name);
                rows.write(key(name), value == null ? null : StateKeys.value(value));
            }
        }

        @Override
        protected CachedTable<Integer> read(StateRows rows, long index) throws IOException {
            CachedTable.Loader<Integer> loader = loader(WEIGHER);
            rows.scan(
                    Family.META,
                    TABLE,
                    (key, value) ->
                            loader.add(name(key), (int) ByteBuffer.wrap(value).getLong(), 0));
            return loader.build();
        }

        @Override
        protected @Nullable Integer readValue(StateRows rows, String name) throws IOException {
            byte[] value = rows.get(Family.META, key(name));
            return value == null ? null : (int) ByteBuffer.wrap(value).getLong();
        }

        @Override
        protected List<String> readNames(StateRows rows, String after, int limit) throws IOException {
            return rows.range(Family.META, StateKeys.next(key(after)), StateKeys.after(TABLE), limit).stream()
                    .map(row -> name(row.key()))
                    .toList();
        }
    }

    /** The applied state, followed by the uncommitted ones. */
    private final List<Version> versions = new ArrayList<>();

    private static void assertMatches(Version version, String message) {
        CachedTable<Integer> table = version.checkpoint().state();
        assertEquals(List.copyOf(version.expected().values()), TestState.values(table), message);
        assertEquals(version.expected().size(), table.sizes().count(), message);
        assertTrue(
                table.resident()
                        .containsAll(version.expected().values().stream()
                                .filter(value -> value % 50 == 0)
                                .toList()),
                message);
    }

    private void change(Random random) {
        Version latest = versions.getLast();
        CachedTable<Integer> table = latest.checkpoint().state();
        SortedMap<String, Integer> expected = new TreeMap<>(latest.expected());
        for (int left = random.nextInt(20); left >= 0; left--) {
            String name = PREFIXES.get(random.nextInt(PREFIXES.size())) + random.nextInt(150);
            assertEquals(expected.get(name), table.get(name));
            Integer value = random.nextInt(4) == 0 ? null : random.nextInt();
            table = (random.nextBoolean() ? table.withResident(name) : table).with(name, value);
            expected.compute(name, (_, _) -> value);
        }
        versions.add(new Version(new Checkpoint<>(latest.checkpoint().index() + 1, table), expected));
    }

    private void evict(Numbers store) {
        UnaryOperator<CachedTable<Integer>> eviction =
                store.eviction(versions.getFirst().checkpoint().state());
        if (eviction != null) {
            versions.replaceAll(old -> new Version(
                    new Checkpoint<>(
                            old.checkpoint().index(),
                            eviction.apply(old.checkpoint().state())),
                    old.expected()));
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4})
    void tableEqualsAMap(long seed) throws IOException {
        Random random = new Random(seed);
        MemoryStateStore memory = new MemoryStateStore();
        Numbers store = new Numbers(memory);
        versions.add(new Version(store.checkpoint(), new TreeMap<>(CachedTable.NAME_ORDER)));
        for (int step = 0; step < 600; step++) {
            switch (random.nextInt(12)) {
                case 0, 1, 2, 3 -> change(random);
                case 4, 5, 6 ->
                    versions.subList(0, Math.min(2, versions.size() - 1)).clear();
                case 7, 8 -> store.save(versions.getFirst().checkpoint());
                case 9, 10 -> evict(store);
                default -> versions.subList(1, versions.size()).clear();
            }
            assertMatches(versions.get(random.nextInt(versions.size())), "seed " + seed + ", step " + step);
        }
        store.save(versions.getFirst().checkpoint());
        evict(store);
        assertTrue(versions.getFirst().checkpoint().state().sizes().idleBytes() <= CACHE_BYTES);
        assertMatches(
                new Version(
                        new Numbers(memory).checkpoint(), versions.getFirst().expected()),
                "restart");
    }

    @Test
    void removalsLeaveTheHeapOnceTheyAreSavedAlthoughTheCacheHasRoom() throws IOException {
        Numbers store = new Numbers(new MemoryStateStore());
        CachedTable<Integer> saved = store.checkpoint().state().with("kept", 1).with("expired", 2);
        store.save(new Checkpoint<>(1, saved));
        CachedTable<Integer> table = saved.with("expired", null);
        assertNull(store.eviction(table));

        store.save(new Checkpoint<>(2, table));
        table = Objects.requireNonNull(store.eviction(table)).apply(table);
        assertEquals(new CachedTable.Sizes(1, 0, VALUE_BYTES, 0, VALUE_BYTES), table.sizes());
    }

    @Test
    void snapshotHasTheStateOfItsIndexAlthoughLaterOnesAreSaved() throws IOException {
        Random random = new Random(1);
        Numbers sender = new Numbers(new MemoryStateStore());
        versions.add(new Version(sender.checkpoint(), new TreeMap<>(CachedTable.NAME_ORDER)));
        StateCheckpointer<CachedTable<Integer>> sending = new StateCheckpointer<>(
                sender, () -> versions.getFirst().checkpoint(), Runnable::run, Assertions::fail);
        Runnable advance = () -> {
            sending.schedule();
            evict(sender);
            change(random);
            versions.removeFirst();
        };
        IntStream.range(0, 50).forEach(_ -> advance.run());
        Version sent = versions.getFirst();
        SnapshotMetadata at =
                new SnapshotMetadata(new EntryId(sent.checkpoint().index(), 1), 0, Configuration.EMPTY, new byte[0]);
        SnapshotReader reader = sending.open(at);
        change(random);
        versions.removeFirst();
        IntStream.range(0, 50).forEach(_ -> advance.run());

        Numbers receiver = new Numbers(new MemoryStateStore());
        CachedTable<Integer> old = receiver.checkpoint().state().with("stale", 1);
        receiver.save(new Checkpoint<>(1, old));
        for (long position = 0; !reader.isAtEnd(); ) {
            byte[] chunk = reader.read(100);
            receiver.stage(new SnapshotChunk(at, position, chunk, reader.isAtEnd()));
            position += chunk.length;
        }
        receiver.install(at.id());
        CachedTable<Integer> installed = receiver.checkpoint().state();
        assertMatches(new Version(receiver.checkpoint(), sent.expected()), "installed");

        receiver.close();
        assertThrows(
                CompletionException.class, () -> installed.get("absent"), "the rows of a stopped replica may be gone");
    }
}
