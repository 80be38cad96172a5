package dev.balsa.raft.runtime;

import dev.balsa.raft.log.SnapshotChunk;
import dev.balsa.raft.log.SnapshotMetadata;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A replica's durable state, a list of texts that survives restarts. Checks the order of snapshot calls. */
final class TestSnapshots implements GroupSnapshots {
    final List<String> calls = new ArrayList<>();
    Runnable onAllStaged = () -> {};
    /** Null unless the state has files, which it fetches after the last chunk. */
    @Nullable
    List<Runnable> fetches;

    int failingOpens;
    boolean failsStaging;
    boolean isDiskFull;
    int rejectedCalls;
    int opened;
    int closed;

    private List<String> base = List.of();
    private long appliedIndex;
    private byte[] staged = {};
    private @Nullable SnapshotMetadata stagedFor;
    private @Nullable SnapshotMetadata installedAt;
    private @Nullable TestListener listener;

    void attach(TestListener application) {
        listener = application;
    }

    /** The state loaded at startup. */
    List<String> base() {
        return base;
    }

    long appliedIndex() {
        return appliedIndex;
    }

    /** Makes the current state durable, so that applied entries may be deleted. */
    void flush() {
        TestListener application = application();
        base = application.texts();
        application.committed.clear();
        appliedIndex = application.appliedIndex;
    }

    private TestListener application() {
        if (listener == null) {
            throw new IllegalStateException("no process uses this state");
        }
        return listener;
    }

    @Override
    public SnapshotReader open(SnapshotMetadata at) throws IOException {
        if (failingOpens > 0) {
            failingOpens--;
            throw new IOException("injected failure");
        }
        if (at.id().index() != application().appliedIndex) {
            throw new IllegalStateException("opened at " + at + ", applied is " + application().appliedIndex);
        }
        opened++;
        byte[] bytes = String.join("\n", application().texts()).getBytes(StandardCharsets.UTF_8);
        return new SnapshotReader() {
            private int position;
            private boolean isClosed;

            @Override
            public byte[] read(int maxBytes) {
                int from = position;
                position = Math.min(bytes.length, from + maxBytes);
                return Arrays.copyOfRange(bytes, from, position);
            }

            @Override
            public boolean isAtEnd() {
                return position == bytes.length;
            }

            @Override
            public void close() {
                closed += isClosed ? 0 : 1;
                isClosed = true;
            }
        };
    }

    @Override
    public void stage(SnapshotChunk chunk) throws IOException {
        requireSpace();
        if (failsStaging) {
            throw new IOException("injected failure");
        }
        calls.add("stage " + chunk.position());
        byte[] longer = Arrays.copyOf(staged, (int) chunk.end());
        System.arraycopy(chunk.bytes(), 0, longer, (int) chunk.position(), chunk.bytes().length);
        staged = longer;
        stagedFor = chunk.isLast() ? chunk.metadata() : null;
        if (chunk.isLast()) {
            onAllStaged.run();
        }
    }

    @Override
    public void install(SnapshotMetadata snapshot) throws IOException {
        requireSpace();
        calls.add("install " + snapshot.id());
        if (snapshot.equals(installedAt)) {
            return;
        }
        if (!snapshot.equals(stagedFor)) {
            throw new IOException("nothing was staged for " + snapshot);
        }
        String text = new String(staged, StandardCharsets.UTF_8);
        base = text.isEmpty() ? List.of() : List.of(text.split("\n", -1));
        appliedIndex = snapshot.id().index();
        installedAt = snapshot;
        staged = new byte[0];
        stagedFor = null;
    }

    @Override
    public boolean fetchFiles(Runnable whenDurable) {
        return fetches != null && fetches.add(whenDurable);
    }

    private void requireSpace() throws IOException {
        if (isDiskFull) {
            rejectedCalls++;
            throw new IOException("full");
        }
    }

    @Override
    public boolean isTransient(IOException failure) {
        return "full".equals(failure.getMessage());
    }
}
