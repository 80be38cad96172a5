package dev.balsa.chaos.remote;

import dev.balsa.client.BalsaException;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.GroupListing;
import dev.balsa.client.admin.TopicListing;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/** Deletes a run's topics and groups, regardless of its outcome, and reports any that remain. */
final class CleanUp implements AutoCloseable {
    /** A group cannot be deleted until the sessions of its crashed members expire. */
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(15);

    private final BalsaAdmin admin;
    private final String name;
    private final Consumer<String> progress;

    /** @param name the run's name; its topics and groups are called {@code name} or {@code name-*} */
    CleanUp(BalsaAdmin admin, String name, Consumer<String> progress) {
        this.admin = admin;
        this.name = name;
        this.progress = progress;
    }

    void announce() {
        progress.accept("deleting the topics and groups of this run");
    }

    private boolean isOurs(String other) {
        return other.equals(name) || other.startsWith(name + "-");
    }

    @Override
    public void close() {
        long deadlineNanos = System.nanoTime() + TIMEOUT_NANOS;
        List<String> remaining = deleteAll();
        while (!remaining.isEmpty() && System.nanoTime() - deadlineNanos < 0) {
            LockSupport.parkNanos(200_000_000);
            remaining = deleteAll();
        }
        if (!remaining.isEmpty()) {
            progress.accept("cleanup failed; delete these manually: " + String.join("; ", remaining));
        }
    }

    /** Tries to delete all topics and groups of the run, and returns the failures. */
    private List<String> deleteAll() {
        List<String> remaining = new ArrayList<>();
        try {
            for (TopicListing topic : admin.listTopics()) {
                if (isOurs(topic.name())) {
                    tryDelete("balsa topic delete " + topic.name(), () -> admin.deleteTopic(topic.name()), remaining);
                }
            }
            for (GroupListing group : admin.groups().list()) {
                if (isOurs(group.name())) {
                    tryDelete(
                            "balsa group delete " + group.name(),
                            () -> admin.groups().delete(group.name()),
                            remaining);
                }
            }
        } catch (BalsaException e) {
            remaining.add("topics and groups that begin with " + name + " (" + e.reason() + ")");
        }
        return remaining;
    }

    private static void tryDelete(String what, Runnable deletion, List<String> remaining) {
        try {
            deletion.run();
        } catch (BalsaException e) {
            remaining.add(what + " (" + e.reason() + ")");
        }
    }
}
