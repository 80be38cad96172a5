package dev.balsa.cli.queue;

import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Terminal;
import dev.balsa.cli.records.FormatOptions;
import dev.balsa.cli.records.RecordPrinter;
import dev.balsa.client.queue.Acknowledgement;
import dev.balsa.client.queue.Delivery;
import dev.balsa.client.queue.QueueConsumer;
import dev.balsa.client.queue.RejectException;
import dev.balsa.client.queue.ReleaseException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "receive",
        description = {
            "Writes the records of a queue to standard output, by default one per line.",
            "A record is acknowledged only once it is written. Those that were not written use up no delivery."
        },
        footer = {
            "",
            "Examples:",
            "  balsa queue receive mailers emails -n 1 -o json",
            "  balsa queue receive mailers emails --wait 5s --format '%%k %%v\\n'",
            "  balsa queue receive mailers emails -n 1 --ack reject"
        })
final class ReceiveCommand implements Callable<Integer> {
    private enum Ack {
        ACCEPT,
        RELEASE,
        REJECT,
        NONE
    }

    @Mixin
    private Terminal terminal = new Terminal();

    @Mixin
    private ConsumerOptions options = new ConsumerOptions();

    @Mixin
    private FormatOptions format = new FormatOptions();

    @Option(
            names = "--ack",
            paramLabel = "accept|release|reject|none",
            description = {
                "accept (default) finishes each record, and reject dead-letters it.",
                "release has it delivered again after a backoff, and none when its lock expires. Both use up a delivery."
            })
    private Ack ack = Ack.ACCEPT;

    @Override
    public Integer call() throws IOException {
        RecordPrinter out = format.printer(terminal);
        try (QueueConsumer queue = options.connect(terminal)) {
            long written = ack == Ack.NONE
                    ? printUnacknowledged(queue, out)
                    : new WorkerRun(options, delivery -> handle(delivery, out))
                            .run(queue, /* concurrency= */ 1, () -> {}, Duration.ZERO);
            terminal.progress(written + " records");
        }
        return ExitCode.OK;
    }

    private void handle(Delivery delivery, RecordPrinter out) throws IOException {
        print(delivery, out);
        if (ack == Ack.RELEASE) {
            throw new ReleaseException("released with balsa queue receive");
        }
        if (ack == Ack.REJECT) {
            throw new RejectException("rejected with balsa queue receive");
        }
    }

    private long printUnacknowledged(QueueConsumer queue, RecordPrinter out) throws IOException {
        long written = 0;
        while (written < options.maxRecords()) {
            // One at a time, so that no record waits with an expiring lock while the output is blocked.
            List<Delivery> deliveries = queue.receive(1, options.maxIdle());
            if (deliveries.isEmpty()) {
                break;
            }
            try {
                print(deliveries.getFirst(), out);
            } catch (CommandFailure e) {
                queue.acknowledge(Acknowledgement.giveBack(deliveries.getFirst().receipt()));
                throw e;
            }
            written++;
        }
        return written;
    }

    private static void print(Delivery delivery, RecordPrinter out) throws IOException {
        out.print(delivery.record());
        out.flush();
    }
}
