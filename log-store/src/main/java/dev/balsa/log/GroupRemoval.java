package dev.balsa.log;

import dev.balsa.log.file.FileIo;
import dev.balsa.raft.GroupId;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Deletes a group's files once its drop record is durable; deletion is never inferred from missing records. The
 * directory is first moved to {@code dropped/}, where recovery resumes an interrupted deletion. Background thread only.
 */
final class GroupRemoval {
    private record Removal(ReplicaLog group, CompletableFuture<Void> durable, CompletableFuture<Void> done) {}

    private final FileIo io;
    private final StoreLayout layout;
    private final Consumer<ControlRequest> journal;
    private final Consumer<ReplicaLog> onRemoved;
    private final Deque<Removal> removals = new ArrayDeque<>();

    /** @param onRemoved called when nothing of the group is left on disk */
    GroupRemoval(FileIo io, StoreLayout layout, Consumer<ControlRequest> journal, Consumer<ReplicaLog> onRemoved) {
        this.io = io;
        this.layout = layout;
        this.journal = journal;
        this.onRemoved = onRemoved;
    }

    void begin(ReplicaLog group, CompletableFuture<Void> done) {
        group.drop();
        ControlRequest.Drop request = new ControlRequest.Drop(group, new CompletableFuture<>());
        removals.add(new Removal(group, request.done(), done));
        journal.accept(request);
    }

    /** Performs the next removal if its drop record is durable; returns whether it did. */
    boolean step() throws IOException {
        Removal next = removals.peek();
        if (next == null || !next.durable().isDone()) {
            return false;
        }
        if (next.durable().isCompletedExceptionally()) {
            return false;
        }
        ReplicaLog group = next.group();
        GroupId id = group.descriptor().group();
        group.segments().close();
        group.tail().clear();
        removeDirectory(io, layout, layout.group(group.descriptor()), id);
        onRemoved.accept(group);
        // Dequeue last, so that a store failure during the deletion still fails the future.
        removals.remove();
        next.done().complete(null);
        return true;
    }

    void fail(IOException cause) {
        for (Removal removal : removals) {
            removal.done().completeExceptionally(cause);
        }
    }

    /** Durably moves a dropped group's directory aside, then deletes it. */
    static void removeDirectory(FileIo io, StoreLayout layout, Path directory, GroupId group) throws IOException {
        Path trash = layout.droppedGroup(group);
        io.createDirectories(layout.dropped());
        if (io.exists(directory)) {
            if (io.exists(trash)) {
                deleteDirectory(io, trash);
            }
            io.rename(directory, trash);
            io.syncDirectory(layout.dropped());
            io.syncDirectory(layout.topics());
        }
        if (io.exists(trash)) {
            deleteDirectory(io, trash);
            io.syncDirectory(layout.dropped());
        }
    }

    static void deleteDirectory(FileIo io, Path directory) throws IOException {
        for (String name : io.list(directory)) {
            io.delete(directory.resolve(name));
        }
        io.delete(directory);
    }
}
