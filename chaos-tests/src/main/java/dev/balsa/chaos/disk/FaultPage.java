package dev.balsa.chaos.disk;

import java.io.IOException;
import java.nio.ByteOrder;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;

/**
 * A memory page shared with a broker process, from which {@link FaultyLibc} reads the active faults. Faults persist
 * across broker restarts. Thread-safe; a change takes effect on the process's next libc call.
 */
public final class FaultPage {
    // Word indexes of the fields of struct faults.
    private static final int SYNC_FAILS = 0;
    private static final int SYNC_LIES = 1;
    private static final int SYNC_DELAY_US = 2;
    private static final int IO_FAILS = 3;
    private static final int CLOCK_PERCENT = 4;
    private static final int TRUE_NS = 5;
    private static final int SHOWN_NS = 6;
    private static final int AFFECTED_CALLS = 7;
    private static final int WORDS = 8;

    private final Path file;
    private final MappedByteBuffer words;

    private FaultPage(Path file, MappedByteBuffer words) {
        this.file = file;
        this.words = words;
    }

    /** Creates the file, or clears all faults in an existing one. */
    public static FaultPage create(Path file) throws IOException {
        try (FileChannel channel = FileChannel.open(
                file,
                StandardOpenOption.CREATE,
                StandardOpenOption.TRUNCATE_EXISTING,
                StandardOpenOption.READ,
                StandardOpenOption.WRITE)) {
            MappedByteBuffer words = channel.map(FileChannel.MapMode.READ_WRITE, 0, (long) WORDS * Long.BYTES);
            words.order(ByteOrder.nativeOrder());
            return new FaultPage(file.toAbsolutePath(), words);
        }
    }

    public Path file() {
        return file;
    }

    /** Makes fsync fail with EIO. */
    public void failSyncs(boolean isOn) {
        put(SYNC_FAILS, isOn ? 1 : 0);
    }

    /** Makes fsync report success without syncing. */
    public void lieAboutSyncs(boolean isOn) {
        put(SYNC_LIES, isOn ? 1 : 0);
    }

    /** @param delayMs extra latency of each fsync; 0 for none */
    public void slowSyncs(int delayMs) {
        put(SYNC_DELAY_US, delayMs * 1_000L);
    }

    /** Makes reads and writes fail with EIO. */
    public void failIo(boolean isOn) {
        put(IO_FAILS, isOn ? 1 : 0);
    }

    /**
     * Offsets the wall clock and changes its rate. The monotonic clock is unaffected.
     *
     * @param percent rate relative to real time, at least 1
     */
    public void setClock(long jumpMs, int percent) {
        Instant now = Instant.now();
        long nowNs = now.getEpochSecond() * 1_000_000_000 + now.getNano();
        put(CLOCK_PERCENT, 0);
        put(TRUE_NS, nowNs);
        put(SHOWN_NS, nowNs + jumpMs * 1_000_000);
        put(CLOCK_PERCENT, percent);
    }

    /** Restores the real wall clock. */
    public void resetClock() {
        put(CLOCK_PERCENT, 0);
    }

    /** Returns how many reads, writes, fsyncs and readings of the clock all faults have changed so far. */
    public long affectedCalls() {
        return words.getLong(AFFECTED_CALLS * Long.BYTES);
    }

    private void put(int word, long value) {
        words.putLong(word * Long.BYTES, value);
    }
}
