package dev.balsa.chaos.scripted;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.HistoryRecorder;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.chaos.workload.ClientProcess;
import dev.balsa.chaos.workload.QueueAudit;
import dev.balsa.chaos.workload.QueueLoad;
import dev.balsa.chaos.workload.ScriptedClient;
import dev.balsa.chaos.workload.WorkloadContext;
import dev.balsa.proto.v1.QueueServiceGrpc;
import dev.balsa.simulation.engine.Randomness;
import io.grpc.ClientCall;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** The chaos harness's final check of queues, on a healthy cluster. */
class QueueAuditTest {
    private final ScriptedCluster cluster = ScriptedCluster.started(3);
    private final TextCalls calls = TextCalls.of(cluster);
    private final WorkloadContext context = WorkloadContext.of(new CleanHistory(), "t", 1, "g");
    private final QueueLoad load = new QueueLoad(context, QueueLoad.Cleanup.NONE, Set.of());
    private final Process process = new Process();
    private final ScriptedClient client = new ScriptedClient(process, context);
    private boolean hasLockedDeadLetter;

    @Test
    void doesNotWaitForTheLockOfADeadLetterWhoseDeliveryWasLost() {
        run(done -> load.setUp(client, Map.of(), done));

        run(done -> new QueueAudit(load, client).original(done));

        assertTrue(hasLockedDeadLetter);
    }

    private void run(Consumer<Runnable> steps) {
        Duration deadline = cluster.elapsed().plusSeconds(30);
        AtomicBoolean isDone = new AtomicBoolean();
        steps.accept(() -> isDone.set(true));
        while (!isDone.get()) {
            assertTrue(cluster.elapsed().compareTo(deadline) < 0, client::obstacle);
            process.runIteration();
        }
    }

    /** Leaves the state of a redrive whose broker never learned that it had locked the dead letter. */
    private void lockDeadLetter() {
        String group = calls.call(QueueServiceGrpc.getListQueuesMethod(), "").getQueuesList().stream()
                .filter(queue -> queue.getTopic().contains("churn"))
                .findFirst()
                .orElseThrow()
                .getGroup();
        var locked = calls.call(
                QueueServiceGrpc.getReceiveMethod(),
                "group: '" + group + "' topic: 't-dead-letters' start: QUEUE_START_EARLIEST wait_ms: 5000");
        assertEquals(1, locked.getDeliveriesCount());
        hasLockedDeadLetter = true;
    }

    /** Hosts a client that has at most one timer. */
    private final class Process implements ClientProcess {
        private final Randomness random = new Randomness(1);
        private @Nullable Runnable timer;
        private boolean isInIteration;

        void runIteration() {
            isInIteration = true;
            client.act();
            cluster.await("the iteration ends or waits", () -> !isInIteration || timer != null);
            Runnable due = timer;
            timer = null;
            if (due != null) {
                due.run();
            }
        }

        @Override
        public void schedule(long delayMs, Runnable task) {
            timer = () -> {
                cluster.advance(Duration.ofMillis(delayMs));
                task.run();
            };
        }

        @Override
        public <Q, S> ClientCall<Q, S> newCall(int broker, MethodDescriptor<Q, S> method, long timeoutMs) {
            if (!hasLockedDeadLetter && "RedriveQueue".equals(method.getBareMethodName())) {
                lockDeadLetter();
            }
            return cluster.via(broker + 1).newCall(method, timeoutMs);
        }

        @Override
        public void onIterationEnded() {
            isInIteration = false;
        }

        @Override
        public int number() {
            return 0;
        }

        @Override
        public Randomness random() {
            return random;
        }

        @Override
        public long nowMs() {
            return cluster.elapsed().toMillis();
        }

        @Override
        public int brokerCount() {
            return 3;
        }
    }

    private static final class CleanHistory implements HistoryRecorder {
        @Override
        public long invoked(int process, Request request) {
            return 0;
        }

        @Override
        public void event(HistoryEvent event) {
            if (event instanceof HistoryEvent.QueueChecked checked) {
                assertEquals(List.of(), checked.wrong());
            }
        }
    }
}
