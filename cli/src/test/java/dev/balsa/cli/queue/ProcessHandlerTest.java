package dev.balsa.cli.queue;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.cli.CommandFailure;
import dev.balsa.client.consumer.ConsumerRecord;
import dev.balsa.client.queue.Delivery;
import dev.balsa.client.queue.ReleaseException;
import dev.balsa.client.queue.StopWorkerException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class ProcessHandlerTest {
    private static final byte[] LARGE = new byte[1 << 20];

    @TempDir
    Path directory;

    @Test
    void passesTheValueAndTheMetadata() throws Exception {
        Delivery delivery = delivery("k".getBytes(UTF_8), "value".getBytes(UTF_8));
        delivery.record().headers().add("trace-id", "7".getBytes(UTF_8));
        shell("echo $(cat) $BALSA_GROUP $BALSA_TOPIC $BALSA_PARTITION $BALSA_OFFSET $BALSA_DELIVERY_COUNT"
                        + " $BALSA_KEY $BALSA_HEADER_TRACE_ID > out")
                .handle(delivery);
        assertEquals("value workers jobs 3 4 2 k 7\n", Files.readString(directory.resolve("out")));
    }

    @Test
    void noRecordKeepsTheCommandFromStarting() throws Exception {
        for (byte[] key :
                List.of(new byte[] {0}, new byte[] {-1}, "x".repeat(1 << 20).getBytes(UTF_8))) {
            Delivery delivery = delivery(key, LARGE);
            for (int i = 0; i < 1_000; i++) {
                delivery.record().headers().add("a=\0" + i, "x".repeat(10_000).getBytes(UTF_8));
            }
            shell("test -z \"${BALSA_KEY+set}\"").handle(delivery);
        }
    }

    @Test
    void exitCodeIsTheReason() {
        var failure = assertThrows(ReleaseException.class, () -> shell("exit 3").handle(delivery(LARGE, LARGE)));
        assertEquals("exit code 3", failure.getMessage());
    }

    @Test
    void missingCommandIsNotTheFailureOfTheRecord() {
        var handler = new ProcessHandler(List.of(directory.resolve("missing").toString()), "workers", _ -> {});
        var failure = assertThrows(CommandFailure.class, () -> handler.handle(delivery(LARGE, LARGE)));
        assertTrue(failure.line().contains("missing"), failure.line());
    }

    @Test
    void commandThatTheSameSignalEndsUsesUpNoDelivery() {
        ProcessHandler handler = shell("exit 130");
        handler.shutDown(Duration.ofHours(1));
        assertThrows(StopWorkerException.class, () -> handler.handle(delivery(LARGE, LARGE)));
    }

    @Test
    void shutdownEndsDescendantsThatIgnoreTheSignal() throws Exception {
        Path pipe = directory.resolve("pipe");
        assertEquals(0, new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor());
        ProcessHandler handler = shell("trap '' TERM; sleep 600 > pipe & wait");
        var handling = new FutureTask<>(() -> {
            handler.handle(delivery(LARGE, LARGE));
            return true;
        });
        new Thread(handling).start();
        // Opening waits for the descendant, and the input ends when it does.
        try (var output = Files.newInputStream(pipe)) {
            handler.shutDown(Duration.ZERO);
            assertEquals(-1, output.read());
        }
        assertInstanceOf(
                StopWorkerException.class,
                assertThrows(ExecutionException.class, handling::get).getCause());
    }

    private ProcessHandler shell(String script) {
        return new ProcessHandler(
                List.of("sh", "-c", "cd \"$0\"; " + script, directory.toString()), "workers", _ -> {});
    }

    private static Delivery delivery(byte[] key, byte[] value) {
        return new Delivery(
                new ConsumerRecord<>("jobs", 3, 4, key, value), /* deliveryCount= */ 2, "r", Duration.ofSeconds(30));
    }
}
