package dev.balsa.cli.records;

import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Terminal;
import dev.balsa.client.BalsaException;
import dev.balsa.client.producer.Producer;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** The transaction of {@code balsa produce --transactional-id}. An error or a signal before the commit aborts it. */
final class InputTransaction implements AutoCloseable {
    private static final Duration ABORT_TIMEOUT = Duration.ofSeconds(5);

    /**
     * Ctrl-C signals a whole pipeline, so the input may end, incomplete, before this process has handled its own
     * signal. The commit waits this long for it.
     */
    private static final long SIGNAL_GRACE_MS = 250;

    /** Reads the input and sends it. */
    @FunctionalInterface
    interface Sends {
        void run() throws IOException;
    }

    private final Producer<?, ?> producer;
    private final String id;
    private final Terminal terminal;
    private final CountDownLatch signalled = new CountDownLatch(1);
    private final Thread shutdownHook = new Thread(this::onShutdown, "abort-transaction");
    private boolean ended;

    private InputTransaction(Producer<?, ?> producer, String id, Terminal terminal) {
        this.producer = producer;
        this.id = id;
        this.terminal = terminal;
    }

    static InputTransaction begin(Producer<?, ?> producer, String id, Terminal terminal) {
        producer.initTransactions();
        producer.beginTransaction();
        InputTransaction transaction = new InputTransaction(producer, id, terminal);
        Runtime.getRuntime().addShutdownHook(transaction.shutdownHook);
        return transaction;
    }

    /** Runs the sends, which must end with a flush, and commits. */
    void run(Sends sends) throws IOException {
        try {
            sends.run();
        } catch (BalsaException | IllegalStateException e) {
            // A signal closes the producer under the sending thread.
            throw signalled.getCount() == 0 ? interrupted() : e;
        }
        commit();
    }

    private void commit() {
        awaitSignal();
        synchronized (this) {
            if (signalled.getCount() == 0) {
                throw interrupted();
            }
            try {
                producer.commitTransaction();
            } catch (BalsaException e) {
                if (e.definitelyNotWritten()) {
                    throw e;
                }
                ended = true;
                throw new CommandFailure(
                        ExitCode.UNAVAILABLE,
                        "it is unknown whether transaction " + id + " was committed: " + e.getMessage(),
                        "balsa transaction describe " + id + ", before sending the input again");
            }
            ended = true;
            terminal.progress("Committed transaction " + id);
        }
    }

    private void awaitSignal() {
        try {
            var _ = signalled.await(SIGNAL_GRACE_MS, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw interrupted();
        }
    }

    private static CommandFailure interrupted() {
        return new CommandFailure(ExitCode.INTERRUPTED, "interrupted before the commit", "the same command again");
    }

    private void onShutdown() {
        signalled.countDown();
        abort();
    }

    /** Closing the producer aborts its transaction. If the coordinator is unreachable, the timeout does. */
    private synchronized void abort() {
        if (!ended) {
            ended = true;
            producer.close(ABORT_TIMEOUT);
            terminal.progress(
                    "Transaction " + id + " was not committed; read_committed consumers get none of the input");
        }
    }

    @Override
    public void close() {
        abort();
        try {
            Runtime.getRuntime().removeShutdownHook(shutdownHook);
        } catch (IllegalStateException e) {
            // The JVM is shutting down, and the hook is already running.
        }
    }
}
