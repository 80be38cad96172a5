package dev.balsa.log;

import static dev.balsa.log.StoreFixture.DIRECTORY;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.log.crash.CrashFs;
import dev.balsa.log.crash.PowerCutException;
import dev.balsa.log.directory.StoreLayout;
import dev.balsa.log.schedule.BackgroundScheduler;
import dev.balsa.log.store.DirectoryStore;
import dev.balsa.log.store.JournaledLogStore;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.core.Persist;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.raft.runtime.GroupDescriptor;
import dev.balsa.raft.runtime.GroupLog;
import dev.balsa.raft.runtime.LogWriter;
import dev.balsa.raft.runtime.WriterListener;
import dev.balsa.testing.Copy;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Runs one random history against a data directory with several journals, and checks it against a model. Every start
 * has another number of journals and event loops, and few ids and names exist, so dropped groups return to other
 * journals. {@link StoreHistory} covers the writes within one journal in more depth.
 */
final class JournalsHistory {
    enum Event {
        GROWTH,
        CRASH_DURING_GROWTH,
        SMALLER_SETTING,
        ID_IN_ANOTHER_JOURNAL,
        NAME_IN_ANOTHER_JOURNAL,
        CRASH_DURING_DROP,
        LOST_JOURNAL,
        CHECKPOINT
    }

    private static final int STEPS = 150;
    private static final int MAX_JOURNALS = 5;
    private static final int IDS = 9;
    private static final int NAMES = 4;
    private static final StoreLayout LAYOUT = new StoreLayout(DIRECTORY);

    private static final LogStoreSettings SETTINGS = Copy.of(StoreFixture.SMALL)
            .with(LogStoreSettings::segments, new SegmentSettings(8_000, 512))
            .with(LogStoreSettings::queueBytes, 64L << 20)
            .with(LogStoreSettings::memoryBytes, 32 << 10)
            .build();

    private record Ticket(ModelGroup group, long write) {}

    private final SplittableRandom random;
    private final Map<Event, Integer> events = new EnumMap<>(Event.class);
    private CrashFs disk;
    private @Nullable DirectoryStore store;
    private final List<Writer> writers = new ArrayList<>();
    private long nowNanos;
    /** The number of journals at the last successful start. */
    private int journals;

    private final Map<RaftGroupId, ModelGroup> groups = new TreeMap<>();
    /** Groups whose create or drop was in flight at the crash; either outcome is valid. */
    private final Map<RaftGroupId, ModelGroup> uncertain = new TreeMap<>();

    private final Map<RaftGroupId, Integer> lastJournalOfId = new HashMap<>();
    private final Map<Integer, Integer> lastJournalOfName = new HashMap<>();

    JournalsHistory(long seed) {
        this.random = new SplittableRandom(seed);
        this.disk = new CrashFs(random.nextLong());
    }

    /** Returns how often each event occurred. */
    Map<Event, Integer> run() throws IOException {
        DataDirectory.format(
                disk, DIRECTORY, new DataDirectory.Identity("c", 1, new UUID(1, random.nextLong()), List.of()));
        openWithRandomCrashes();
        for (int i = 0; i < STEPS; i++) {
            if (random.nextInt(15) == 0) {
                disk.cutAtOperation(disk.operations() + random.nextInt(1, 30));
            }
            try {
                step();
            } catch (PowerCutException e) {
                assertTrue(disk.isCut());
            }
            if (disk.isCut()) {
                crash();
            } else {
                assertNull(store().failure());
                assertEquals(List.of(), store().corruptLogs(), "unexpected corruption");
            }
        }
        crash();
        return events;
    }

    private void step() throws IOException {
        switch (random.nextInt(22)) {
            case 0, 1, 2, 3 -> create();
            case 4, 5 -> drop();
            case 6 -> crash();
            case 7 -> restart();
            case 8, 9, 10, 11 -> randomJournal().stepJournal();
            case 12, 13 -> background(randomJournal());
            default -> write();
        }
    }

    private void write() throws IOException {
        if (groups.isEmpty()) {
            return;
        }
        ModelGroup group = randomGroup();
        switch (random.nextInt(8)) {
            case 0 -> submit(group, group.vote());
            case 1 -> submit(group, group.reset(group.leaderSnapshot()));
            case 2 -> group.commit();
            case 3 -> group.compareStored();
            case 4, 5 -> submit(group, group.append());
            default -> writeMany(group);
        }
    }

    /** Creates the group's directory, and often wraps its journal around. */
    private void writeMany(ModelGroup group) {
        JournaledLogStore journal = journalOf(group);
        for (int left = random.nextInt(3, 25); left > 0 && !disk.isCut(); left--) {
            submit(group, group.append());
            group.commit();
            journal.stepJournal();
            if (left % 3 == 0) {
                background(journal);
            }
        }
    }

    private void background(JournaledLogStore journal) {
        nowNanos += random.nextLong(60_000_000);
        journal.stepBackground();
    }

    private void submit(ModelGroup group, Persist write) {
        writers.get(journalOf(group).number()).submit(group, write);
    }

    private void create() throws IOException {
        List<ModelGroup> created = new ArrayList<>();
        for (int left = random.nextInt(1, 4); left > 0; left--) {
            GroupDescriptor descriptor = descriptor(random.nextInt(IDS));
            if (groups.values().stream().noneMatch(group -> hasSameName(group, descriptor))
                    && created.stream().noneMatch(group -> hasSameName(group, descriptor))) {
                created.add(new ModelGroup(descriptor, random));
            }
        }
        created.forEach(group -> uncertain.put(group.descriptor.group(), group));
        List<GroupLog> logs;
        try {
            logs = store().create(
                            created.stream().map(group -> group.descriptor).toList());
        } catch (IOException e) {
            assertTrue(disk.isCut(), () -> "cannot create: " + e);
            return;
        }
        uncertain.clear();
        for (int i = 0; i < created.size(); i++) {
            ModelGroup group = created.get(i);
            group.verifyRecovered((PartitionLog) logs.get(i));
            add(group);
        }
    }

    private static GroupDescriptor descriptor(int id) {
        return new GroupDescriptor(
                new RaftGroupId(id),
                "topic",
                new UUID(9, id),
                id % NAMES,
                StoreFixture.SELF,
                Configuration.ofVoters(List.of(StoreFixture.SELF)));
    }

    private static boolean hasSameName(ModelGroup group, GroupDescriptor descriptor) {
        return group.descriptor.partition() == descriptor.partition();
    }

    private void add(ModelGroup group) {
        groups.put(group.descriptor.group(), group);
        int journal = journalOf(group).number();
        Integer ofId = lastJournalOfId.put(group.descriptor.group(), journal);
        Integer ofName = lastJournalOfName.put(group.descriptor.partition(), journal);
        count(Event.ID_IN_ANOTHER_JOURNAL, ofId != null && ofId != journal);
        count(Event.NAME_IN_ANOTHER_JOURNAL, ofName != null && ofName != journal);
    }

    private void drop() {
        if (groups.isEmpty()) {
            return;
        }
        ModelGroup group = randomGroup();
        RaftGroupId id = group.descriptor.group();
        groups.remove(id);
        uncertain.put(id, group);
        if (random.nextInt(3) == 0) {
            disk.cutAtOperation(disk.operations() + random.nextInt(1, 12));
        }
        try {
            store().drop(id);
            uncertain.clear();
        } catch (IOException e) {
            assertTrue(disk.isCut(), () -> "cannot drop: " + e);
            count(Event.CRASH_DURING_DROP, true);
        }
    }

    // ---- crash and restart ----

    private void crash() throws IOException {
        count(Event.CHECKPOINT, store().stats().checkpoints() > 0);
        killOrCutPower();
        if (random.nextInt(4) == 0) {
            assertLossOfAJournalIsDetected();
        }
        openWithRandomCrashes();
    }

    private void killOrCutPower() {
        disk = random.nextBoolean() ? disk.afterKill() : disk.afterPowerCut(random);
    }

    private void restart() throws IOException {
        try {
            for (JournaledLogStore journal : store().stores()) {
                journal.close();
            }
        } catch (IOException e) {
            assertTrue(disk.isCut(), () -> "cannot close: " + e);
        }
        if (!disk.isCut()) {
            assertEquals(0, disk.openHandles(), "files left open");
            crash();
        }
    }

    /** Works on a copy of the disk. */
    private void assertLossOfAJournalIsDetected() throws IOException {
        CrashFs copy = disk.afterKill();
        disk = disk.afterKill();
        StoreLayout.deleteDirectory(copy, LAYOUT.journal(random.nextInt(journals)));
        List<String> before = copy.list(LAYOUT.topics());
        IOException rejected = assertThrows(IOException.class, () -> open(copy, randomCount()));
        assertTrue(String.valueOf(rejected.getMessage()).contains("the journal was removed"), rejected::toString);
        assertEquals(before, copy.list(LAYOUT.topics()));
        assertEquals(0, copy.openHandles(), "files left open");
        count(Event.LOST_JOURNAL, true);
    }

    /** Grows slowly, so that most histories grow more than once. */
    private JournalCount randomCount() {
        int wanted = random.nextInt(Math.min(MAX_JOURNALS, journals + 2)) + 1;
        return new JournalCount(wanted, /* isAutomatic= */ false, /* loops= */ random.nextInt(1, MAX_JOURNALS));
    }

    private void openWithRandomCrashes() throws IOException {
        while (true) {
            JournalCount count = randomCount();
            boolean grows = count.journals() > journals;
            if (random.nextInt(3) < (grows ? 2 : 1)) {
                disk.cutAtOperation(disk.operations() + random.nextInt(1, 15 * Math.max(journals, count.journals())));
            }
            try {
                store = open(disk, count);
            } catch (PowerCutException e) {
                count(Event.CRASH_DURING_GROWTH, grows);
                killOrCutPower();
                continue;
            }
            assertTrue(store().stores().size() >= Math.max(journals, count.journals()), "a journal is missing");
            count(Event.GROWTH, grows && journals > 0);
            count(Event.SMALLER_SETTING, count.journals() < journals);
            journals = store().stores().size();
            verifyRecovered();
            writers.clear();
            store().stores().forEach(journal -> writers.add(new Writer(journal)));
            return;
        }
    }

    private DirectoryStore open(CrashFs files, JournalCount count) throws IOException {
        return DirectoryStore.openManual(
                files,
                DIRECTORY,
                SETTINGS.withJournalCount(count),
                () -> nowNanos,
                new BackgroundScheduler(() -> nowNanos));
    }

    /** Does not write, so a scheduled power cut cannot fire. */
    private void verifyRecovered() throws IOException {
        for (RaftGroupId id : groups.keySet()) {
            assertNotNull(store().log(id), () -> "group " + id + " is gone");
        }
        for (GroupLog log : store().groups()) {
            RaftGroupId id = log.descriptor().group();
            ModelGroup known = groups.get(id);
            ModelGroup group = known != null ? known : uncertain.get(id);
            assertNotNull(group, () -> "the dropped group " + id + " came back");
            Objects.requireNonNull(group).verifyRecovered((PartitionLog) log);
            if (known == null) {
                add(group);
            } else {
                assertEquals(lastJournalOfId.get(id), journalOf(group).number(), "the group has moved");
            }
        }
        uncertain.clear();
        for (String name : disk.list(LAYOUT.topics())) {
            assertFalse(
                    groups.values().stream()
                            .noneMatch(group -> LAYOUT.group(group.descriptor).endsWith(name)),
                    () -> name + " belongs to no group");
        }
    }

    private void count(Event event, boolean hasOccurred) {
        events.merge(event, hasOccurred ? 1 : 0, Integer::sum);
    }

    private ModelGroup randomGroup() {
        return List.copyOf(groups.values()).get(random.nextInt(groups.size()));
    }

    private JournaledLogStore randomJournal() {
        return store().stores().get(random.nextInt(journals));
    }

    private JournaledLogStore journalOf(ModelGroup group) {
        return store().stores().stream()
                .filter(journal -> journal.log(group.descriptor.group()) != null)
                .findFirst()
                .orElseThrow();
    }

    private DirectoryStore store() {
        return Objects.requireNonNull(store);
    }

    /** Writes to one journal, and tells the model what is durable. */
    private final class Writer implements WriterListener {
        private final Deque<Ticket> tickets = new ArrayDeque<>();
        private final JournaledLogStore journal;
        private @Nullable LogWriter writer;
        private long acknowledgedTicket;

        Writer(JournaledLogStore journal) {
            this.journal = journal;
        }

        void submit(ModelGroup group, Persist write) {
            LogWriter open = writer == null ? journal.openWriter(this) : writer;
            writer = open;
            tickets.add(new Ticket(group, group.writes()));
            open.append(group.log(), write);
        }

        @Override
        public void onDurable(long ticket) {
            for (; acknowledgedTicket < ticket; acknowledgedTicket++) {
                Ticket acknowledged = tickets.remove();
                acknowledged.group().onDurable(acknowledged.write());
            }
        }

        @Override
        public void onStored(GroupLog log, long index) {}

        @Override
        public void onFailed(String cause) {
            assertTrue(disk.isCut(), () -> "the store failed: " + cause);
        }
    }
}
