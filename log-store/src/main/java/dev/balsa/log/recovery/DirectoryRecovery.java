package dev.balsa.log.recovery;

import dev.balsa.log.DataDirectory;
import dev.balsa.log.LogStoreSettings;
import dev.balsa.log.directory.JournalMarker;
import dev.balsa.log.directory.StoreLayout;
import dev.balsa.log.io.FileIo;
import dev.balsa.log.io.ParallelIo;
import dev.balsa.log.journal.Journal;
import dev.balsa.log.journal.JournalRecovery;
import dev.balsa.log.journal.JournalSettings;
import dev.balsa.log.segment.SegmentPool;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * Recovers all journals of a data directory, and adds those that the settings ask for. Every journal is read and
 * checked before any data changes. Idempotent across crashes.
 */
public final class DirectoryRecovery {
    /** Kept small, because the garbage collector repeatedly copies long-lived entries. */
    private static final long MAX_REPLAY_BYTES = 3 << 20;

    /** Threads per journal for reading uncached group files. */
    private static final int IO_PARALLELISM = 8;

    private static final int STAGING_DIVISOR = 4;
    /** A full frame of small writes. */
    private static final int MIN_STAGING_BYTES = 1 << 20;

    private final FileIo io;
    private final StoreLayout layout;
    private final LogStoreSettings settings;
    private final IntFunction<ParallelIo> threads;
    private final DataDirectory.Identity identity;
    private final int recorded;
    private final int active;
    private final int count;
    private final SegmentPool pool;
    private final LongAdder tailBytes = new LongAdder();

    // To close after a failure.
    private final Queue<StoreRecovery> opened = new ConcurrentLinkedQueue<>();
    private final List<Journal> resumed = new ArrayList<>();

    private DirectoryRecovery(FileIo io, Path directory, LogStoreSettings settings, IntFunction<ParallelIo> threads)
            throws IOException {
        this.io = io;
        this.layout = new StoreLayout(directory);
        this.settings = settings;
        this.threads = threads;
        this.identity = DataDirectory.readIdentity(io, directory);
        this.recorded = JournalMarker.read(io, layout);
        this.active = settings.journalCount()
                .fit(recorded, settings.journalBytes(), io.totalBytes(directory), io.usableBytes(directory));
        this.count = Math.max(recorded, active);
        settings.requireFileDescriptors(io, /* directories= */ 1, count);
        // The other half of the process's descriptors is left for reads and connections.
        long descriptors = io.maxOpenFiles() / 2 / identity.directories().size();
        long furtherJournalFiles = (count - 1L) * settings.journalFiles();
        this.pool = new SegmentPool(io, settings.segments(), Math.max(1, (descriptors - furtherJournalFiles) / count));
    }

    /**
     * @param threads creates a pool with the given parallelism
     * @throws dev.balsa.log.journal.CorruptJournalException if possibly acknowledged data is missing
     */
    public static RecoveredDirectory recover(
            FileIo io, Path directory, LogStoreSettings settings, IntFunction<ParallelIo> threads) throws IOException {
        DirectoryRecovery recovery = new DirectoryRecovery(io, directory, settings, threads);
        try {
            return recovery.run();
        } catch (IOException | RuntimeException e) {
            recovery.close();
            throw e;
        }
    }

    private RecoveredDirectory run() throws IOException {
        ParallelIo perJournal = threads.apply(count);
        List<StoreRecovery> journals = readCatalogs(perJournal);
        GroupDirectories directories = new GroupDirectories(io, layout, journals);
        List<Path> orphans = directories.moveOrphans(threads.apply(IO_PARALLELISM));
        List<List<RecoveredStore.Group>> groups =
                perJournal.map(journals, journal -> journal.replay(directories::hasMetaFile));
        // One at a time: on a full disk, each sizes its new file by the space that is left.
        for (StoreRecovery journal : journals) {
            resumed.add(journal.resume(count - journal.number()));
        }
        directories.finishDrops();
        List<RecoveredStore> stores = new ArrayList<>();
        for (StoreRecovery journal : journals) {
            journal.applyResets();
            int number = journal.number();
            stores.add(new RecoveredStore(
                    number,
                    journal.pool(),
                    resumed.get(number),
                    groups.get(number),
                    journal.report(number == 0 ? orphans : List.of())));
        }
        JournalMarker.record(io, layout, recorded, count);
        return new RecoveredDirectory(layout, pool, tailBytes, List.copyOf(stores), active);
    }

    /** Returns the journals by number. Those that an interrupted start left beyond them are only checked. */
    private List<StoreRecovery> readCatalogs(ParallelIo perJournal) throws IOException {
        int found = Math.max(count, JournalMarker.countWithUnrecorded(io, layout, recorded));
        List<StoreRecovery> journals =
                perJournal.map(IntStream.range(0, found).boxed().toList(), this::readCatalog);
        for (StoreRecovery unused : journals.subList(count, found)) {
            opened.remove(unused);
            unused.close();
        }
        return journals.subList(0, count);
    }

    private StoreRecovery readCatalog(int number) throws IOException {
        boolean isRecorded = number < recorded;
        boolean wasUsed =
                isRecorded || (number == 0 && !io.list(layout.topics()).isEmpty());
        if (wasUsed && !io.exists(layout.journal(number))) {
            throw incomplete(JournalMarker.missingJournal(layout, number));
        }
        ParallelIo cpuThreads = threads.apply(Math.ceilDiv(Runtime.getRuntime().availableProcessors(), count));
        JournalRecovery journal = JournalRecovery.open(
                io, layout.journal(number), journalSettings(), identity.journalOwner(number), cpuThreads);
        StoreRecovery recovery = new StoreRecovery(
                io,
                layout,
                number,
                number == 0 ? pool : pool.forAnotherWriter(),
                journal,
                tailBytes,
                Math.min(MAX_REPLAY_BYTES, settings.memoryBytes() / 4 / count),
                cpuThreads,
                threads.apply(IO_PARALLELISM));
        opened.add(recovery);
        if (wasUsed && journal.isUnused()) {
            throw incomplete(JournalMarker.missingJournal(layout, number));
        }
        recovery.readCatalog();
        if (!isRecorded && (wasUsed || !recovery.groups().isEmpty())) {
            throw incomplete(JournalMarker.uncountedJournal(layout, number));
        }
        return recovery;
    }

    private static IOException incomplete(String problem) {
        return new IOException(problem + ". Put the files back; otherwise start with an empty directory and let the"
                + " broker join as a new replica.");
    }

    private JournalSettings journalSettings() {
        int totalBytes = settings.segments().bufferBytes() / STAGING_DIVISOR;
        int stagingBytes = Integer.highestOneBit(Math.max(totalBytes / count, Math.min(totalBytes, MIN_STAGING_BYTES)));
        int fileBytes = settings.journalFileBytes();
        return new JournalSettings(fileBytes, settings.journalFiles(), Math.min(stagingBytes, fileBytes));
    }

    private void close() throws IOException {
        try (pool) {
            for (Journal journal : resumed) {
                journal.close();
            }
            for (StoreRecovery recovery : opened) {
                recovery.close();
            }
        }
    }
}
