package dev.balsa.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.log.crash.CrashFs;
import dev.balsa.log.crash.PowerCut;
import dev.balsa.log.crash.PowerCutException;
import dev.balsa.log.store.JournaledLogStore;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.Persist;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.raft.runtime.GroupDescriptor;
import dev.balsa.raft.runtime.GroupLog;
import dev.balsa.raft.runtime.LogWriter;
import dev.balsa.raft.runtime.WriterListener;
import dev.balsa.testing.Copy;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Runs one random history against a manually stepped store and checks it against a model. */
final class StoreHistory implements WriterListener {
    private static final Path DIRECTORY = Path.of("/data");
    private static final ReplicaId SELF = new ReplicaId(1, new UUID(3, 4));

    /** Small enough that files are recycled all the time. */
    private static final LogStoreSettings SETTINGS = Copy.of(LogStoreSettings.DEFAULT)
            .with(LogStoreSettings::journalFileBytes, 16 << 12)
            .with(LogStoreSettings::segments, new SegmentSettings(8_000, 512))
            .with(LogStoreSettings::queueBytes, 64L << 20)
            .with(LogStoreSettings::memoryBytes, 32 << 10)
            .with(LogStoreSettings::reserveBytes, 0)
            .build();

    /** Event counts across histories. */
    static final class Totals {
        long steps;
        long powerCuts;
        long kills;
        long checkpoints;
        long drops;
        long truncations;
        long resets;
        long retirements;
        long tornTails;
        long copies;
        long cancelledCopies;
        long cutDuringRecovery;
        long directIoFrames;
        long directIoRounds;

        synchronized void add(Totals other) {
            steps += other.steps;
            powerCuts += other.powerCuts;
            kills += other.kills;
            checkpoints += other.checkpoints;
            drops += other.drops;
            truncations += other.truncations;
            resets += other.resets;
            retirements += other.retirements;
            tornTails += other.tornTails;
            copies += other.copies;
            cancelledCopies += other.cancelledCopies;
            cutDuringRecovery += other.cutDuringRecovery;
            directIoFrames += other.directIoFrames;
            directIoRounds += other.directIoRounds;
        }

        @Override
        public String toString() {
            return steps + " steps, " + powerCuts + " power cuts, " + kills
                    + " kills (together " + cutDuringRecovery + " during recovery), " + checkpoints + " checkpoints, "
                    + tornTails + " torn tails, " + truncations
                    + " truncations, "
                    + resets
                    + " log resets, "
                    + retirements
                    + " logs found shortened, "
                    + copies + " copies, " + cancelledCopies + " cancelled copies, " + drops + " drops, direct I/O in "
                    + directIoFrames + " frames and " + directIoRounds + " background steps";
        }
    }

    private record Ticket(ModelGroup group, long write) {}

    private record UnfinishedCopy(Ticket ticket, Persist write) {}

    private final SplittableRandom random;
    private final Totals totals;
    /** If not, a segment outlasts checkpoints, and so can receive many direct writes in a row. */
    private final boolean rollsOften;

    private final LogStoreSettings settings;
    private CrashFs disk;
    private @Nullable JournaledLogStore store;
    private @Nullable LogWriter writer;
    private long nowNanos;
    private long nextGroup;

    private final Map<RaftGroupId, ModelGroup> groups = new TreeMap<>();
    /** Groups whose create or drop was in flight at the crash; either outcome is valid. */
    private final Map<RaftGroupId, ModelGroup> uncertain = new TreeMap<>();

    private final Set<RaftGroupId> dropped = new HashSet<>();
    private final Deque<Ticket> tickets = new ArrayDeque<>();
    private final List<UnfinishedCopy> copies = new ArrayList<>();
    private long acknowledgedTicket;
    private long submittedTicket;

    StoreHistory(SplittableRandom random, Totals totals) {
        this.random = random;
        this.totals = totals;
        this.rollsOften = random.nextInt(3) > 0;
        this.settings = rollsOften
                ? SETTINGS
                : Copy.of(SETTINGS)
                        .with(LogStoreSettings::segments, new SegmentSettings(400_000, 512))
                        .build();
        this.disk = new CrashFs(random.nextLong());
    }

    void run(int steps) throws IOException {
        DataDirectory.format(
                disk, DIRECTORY, new DataDirectory.Identity("c", 1, new UUID(1, random.nextLong()), List.of()));
        openWithRandomCrashes();
        for (int i = 0; i < steps; i++) {
            totals.steps++;
            if (random.nextInt(12) == 0) {
                disk.cutAtOperation(disk.operations() + random.nextInt(1, 30));
            }
            try {
                step();
                assertNoFailure();
            } catch (PowerCutException e) {
                assertTrue(disk.isCut());
            }
            if (disk.isCut()) {
                // The process may also have been killed in the middle of the operation, with the power still on.
                crash(random.nextBoolean());
            }
        }
        crash(random.nextBoolean());
        close();
    }

    private void assertNoFailure() {
        if (!disk.isCut()) {
            assertNull(store().failure());
            assertEquals(List.of(), store().corruptLogs(), "unexpected corruption");
        }
    }

    private void step() throws IOException {
        switch (random.nextInt(45)) {
            case 0 -> createGroups();
            case 1 -> dropGroup();
            case 2, 3 -> withRandomGroup(group -> submit(group, group.vote()));
            case 4, 5, 6, 7, 8, 9, 10, 11, 12 -> withRandomGroup(group -> submit(group, group.append()));
            case 13, 14 -> withRandomGroup(this::truncate);
            case 15, 16, 17, 18, 19 -> withRandomGroup(ModelGroup::commit);
            case 20 -> withRandomGroup(group -> submit(group, group.emptyWrite()));
            case 21, 22, 23, 24, 25, 26 -> stepJournal();
            case 27, 28, 29, 30 -> background();
            case 31 -> runUntilIdle();
            case 32 -> busyGroup();
            case 33 -> crash(random.nextInt(3) > 0);
            case 34 -> withRandomGroup(ModelGroup::compareStored);
            case 36 -> withRandomGroup(ModelGroup::toggleRetention);
            case 37 -> withRandomGroup(this::resetLog);
            case 35 -> restart();
            case 38 -> withRandomGroup(ModelGroup::changeRole);
            case 39, 40, 41 -> withRandomGroup(this::catchUp);
            default -> {
                stepJournal();
                background();
            }
        }
    }

    private void background() {
        nowNanos += random.nextLong(60_000_000);
        long before = store().stats().directIoBytes();
        store().stepBackground();
        totals.directIoRounds += store().stats().directIoBytes() > before ? 1 : 0;
    }

    private boolean stepJournal() {
        long before = store().stats().directIoBytes();
        boolean wrote = store().stepJournal();
        totals.directIoFrames += store().stats().directIoBytes() > before ? 1 : 0;
        return wrote;
    }

    private void runUntilIdle() {
        boolean more = true;
        for (int i = 0; i < 60 && more; i++) {
            boolean wrote = stepJournal();
            more = stepLater() || wrote;
        }
    }

    private boolean stepLater() {
        nowNanos += 30_000_000;
        return store().stepBackground() == 0;
    }

    /** One group writes until the journal wraps around, while the others are idle. */
    private void busyGroup() {
        withRandomGroup(group -> {
            for (int i = 0; i < 30 && !disk.isCut(); i++) {
                submit(group, group.append());
                group.commit();
                stepJournal();
                if (i % 3 == 0) {
                    background();
                }
            }
        });
    }

    private interface Action {
        void on(ModelGroup group) throws IOException;
    }

    private void withRandomGroup(Action action) {
        if (!groups.isEmpty()) {
            List<ModelGroup> all = new ArrayList<>(groups.values());
            try {
                action.on(all.get(random.nextInt(all.size())));
            } catch (IOException e) {
                throw new AssertionError(e);
            }
        }
    }

    private void truncate(ModelGroup group) {
        Persist write = group.truncate();
        if (write != null) {
            totals.truncations++;
            submit(group, write);
        }
    }

    private void submit(ModelGroup group, Persist write) {
        cancelCopies(group.log());
        append(new Ticket(group, group.writes()), write);
    }

    private void append(Ticket ticket, Persist write) {
        tickets.add(ticket);
        assertEquals(++submittedTicket, writer().append(ticket.group().log(), write));
    }

    /** Receives committed entries, and leaves their copies at random stages. */
    private void catchUp(ModelGroup group) {
        if (random.nextInt(6) == 0) {
            // A checkpoint can overtake a vote that waits behind more than a frame of other writes.
            withRandomGroup(other -> {
                for (int i = 0; i < 20; i++) {
                    submit(other, other.append());
                    other.commit();
                }
            });
            submit(group, group.vote());
        }
        for (int left = random.nextInt(1, 8); left > 0 && !disk.isCut(); left--) {
            Persist write = group.append();
            if (writer().tryCopy(group.log(), write.entries(), Long.MAX_VALUE, random.nextBoolean())) {
                group.commitAll();
                copies.add(new UnfinishedCopy(new Ticket(group, group.writes()), write));
            } else {
                submit(group, write);
            }
            for (int steps = random.nextInt(5); steps > 0; steps--) {
                if (random.nextInt(3) == 0) {
                    stepJournal();
                } else {
                    background();
                }
            }
        }
    }

    private void cancelCopies(GroupLog log) {
        for (UnfinishedCopy copy : takeCopies(log, Long.MAX_VALUE)) {
            totals.cancelledCopies++;
            append(copy.ticket(), copy.write());
        }
    }

    private List<UnfinishedCopy> takeCopies(GroupLog log, long toIndex) {
        List<UnfinishedCopy> taken = copies.stream()
                .filter(copy -> copy.ticket().group().log().equals(log)
                        && copy.write().entries().getLast().index() <= toIndex)
                .toList();
        copies.removeAll(taken);
        return taken;
    }

    private void resetLog(ModelGroup group) {
        totals.resets++;
        submit(group, group.reset(group.leaderSnapshot()));
    }

    private void createGroups() throws IOException {
        List<ModelGroup> created = new ArrayList<>();
        for (int i = 0; i < random.nextInt(1, 4); i++) {
            long id = nextGroup++;
            ReplicaId other = new ReplicaId(2, new UUID(5, id));
            GroupDescriptor descriptor = new GroupDescriptor(
                    new RaftGroupId(id),
                    "topic",
                    new UUID(9, id / 3),
                    (int) id % 5,
                    SELF,
                    Configuration.ofVoters(List.of(SELF, other)));
            boolean taken =
                    groups.values().stream().anyMatch(group -> group.descriptor.partition() == descriptor.partition());
            boolean twice = created.stream().anyMatch(group -> group.descriptor.partition() == descriptor.partition());
            if (!taken && !twice) {
                created.add(new ModelGroup(descriptor, random, rollsOften));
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
        for (int i = 0; i < created.size(); i++) {
            ModelGroup group = created.get(i);
            group.attach((PartitionLog) logs.get(i));
            group.verifyRecovered(group.log());
            group.changeRole();
            uncertain.remove(group.descriptor.group());
            groups.put(group.descriptor.group(), group);
        }
    }

    private void dropGroup() throws IOException {
        if (groups.size() < 2) {
            return;
        }
        List<ModelGroup> all = new ArrayList<>(groups.values());
        ModelGroup group = all.get(random.nextInt(all.size()));
        RaftGroupId id = group.descriptor.group();
        groups.remove(id);
        uncertain.put(id, group);
        try {
            store().drop(id);
        } catch (IOException e) {
            assertTrue(disk.isCut(), () -> "cannot drop: " + e);
            return;
        }
        uncertain.remove(id);
        dropped.add(id);
        totals.drops++;
    }

    // ---- crash and restart ----

    /** Kills the process and, unless {@code onlyKilled}, cuts the power; then restarts until recovery completes. */
    private void crash(boolean onlyKilled) throws IOException {
        clearProcessState();
        if (onlyKilled) {
            totals.kills++;
            disk = disk.afterKill();
        } else {
            totals.powerCuts++;
            cutPower();
        }
        openWithRandomCrashes();
    }

    /** A torn journal block counts as corruption, but a segment must tolerate one. */
    private void cutPower() {
        disk = disk.afterPowerCut(PowerCut.random(random), name -> name.endsWith(".log"), random);
    }

    private void restart() throws IOException {
        close();
        if (!disk.isCut()) {
            CrashFs after = disk.afterKill();
            assertEquals(0, disk.openHandles(), "files left open");
            clearProcessState();
            disk = after;
            openWithRandomCrashes();
        }
    }

    private void close() throws IOException {
        try {
            store().close();
        } catch (IOException e) {
            assertTrue(disk.isCut(), () -> "cannot close: " + e);
        }
    }

    private void clearProcessState() {
        if (store != null) {
            totals.checkpoints += store().stats().checkpoints();
        }
        tickets.clear();
        copies.clear();
        acknowledgedTicket = 0;
        submittedTicket = 0;
        store = null;
    }

    private void openWithRandomCrashes() throws IOException {
        while (true) {
            if (random.nextInt(3) == 0) {
                disk.cutAtOperation(disk.operations() + random.nextInt(1, 40));
            }
            try {
                open();
                return;
            } catch (PowerCutException e) {
                assertTrue(disk.isCut());
                totals.cutDuringRecovery++;
                if (random.nextInt(3) == 0) {
                    totals.kills++;
                    disk = disk.afterKill();
                } else {
                    totals.powerCuts++;
                    cutPower();
                }
            }
        }
    }

    private void open() throws IOException {
        JournaledLogStore opened = JournaledLogStore.openManual(disk, DIRECTORY, settings, () -> nowNanos);
        totals.tornTails += opened.recoveryReport().tornFrame() ? 1 : 0;
        // The checks below do not write, so a scheduled power cut cannot fire during them.
        Set<RaftGroupId> found = new HashSet<>();
        for (GroupLog log : opened.groups()) {
            RaftGroupId id = log.descriptor().group();
            found.add(id);
            assertTrue(!dropped.contains(id), "a dropped group came back");
            ModelGroup group = groups.get(id);
            if (group == null) {
                group = uncertain.get(id);
                assertTrue(group != null, "unexpected group: " + id);
                groups.put(id, group);
            }
            group.verifyRecovered((PartitionLog) log);
            group.changeRole();
            totals.retirements += group.state().baseIndex() > 0 ? 1 : 0;
        }
        for (RaftGroupId id : groups.keySet()) {
            assertTrue(found.contains(id), () -> "group " + id + " is gone");
        }
        for (RaftGroupId id : uncertain.keySet()) {
            if (!found.contains(id)) {
                dropped.add(id);
            }
        }
        uncertain.clear();
        store = opened;
        writer = opened.openWriter(this);
    }

    private LogWriter writer() {
        LogWriter open = writer;
        if (open == null) {
            throw new IllegalStateException("no store is open");
        }
        return open;
    }

    private JournaledLogStore store() {
        JournaledLogStore open = store;
        if (open == null) {
            throw new IllegalStateException("no store is open");
        }
        return open;
    }

    // ---- store callbacks ----

    @Override
    public void onDurable(long ticket) {
        assertTrue(ticket > acknowledgedTicket && ticket <= submittedTicket, "tickets in order");
        while (acknowledgedTicket < ticket) {
            acknowledgedTicket++;
            Ticket acknowledged = tickets.remove();
            acknowledged.group().onDurable(acknowledged.write());
        }
    }

    @Override
    public void onCopied(GroupLog log, long index) {
        for (UnfinishedCopy copy : takeCopies(log, index)) {
            totals.copies++;
            assertTrue(
                    tickets.stream()
                            .noneMatch(ticket -> ticket.group() == copy.ticket().group()),
                    "a copy overtook a write");
            copy.ticket().group().onDurable(copy.ticket().write());
        }
    }

    @Override
    public void onCopyFailed(GroupLog log) {
        cancelCopies(log);
    }

    @Override
    public void onStored(GroupLog log, long index) {
        ModelGroup group = groups.get(log.descriptor().group());
        if (group != null) {
            assertTrue(index <= group.committedIndex());
            assertEquals(index, ((PartitionLog) log).storedIndex());
        }
    }

    @Override
    public void onFailed(String cause) {
        assertTrue(disk.isCut(), () -> "the store failed: " + cause);
    }
}
