package dev.balsa.bench.scenario;

import dev.balsa.bench.cluster.BalsaCluster;
import dev.balsa.bench.cluster.BrokerProbe;
import dev.balsa.bench.cluster.ClusterScenario;
import dev.balsa.bench.runner.Await;
import dev.balsa.bench.runner.Machine;
import dev.balsa.bench.runner.Trial;
import dev.balsa.log.io.ReadOnlyFileIo;
import dev.balsa.log.store.StoreInspection;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import picocli.CommandLine.Command;

/** One of three brokers is killed once it has caught up, and restarted once the others lead all partitions. */
@Command(
        name = "restart",
        description = {
            "Recovery of a killed broker with 1,000 partitions and 256 MiB of journal to replay.",
            "A trial takes about a minute."
        })
public final class Restart extends ClusterScenario {
    private static final String TOPIC = "restart";
    private static final int VICTIM = 3;
    private static final int RECORD_BYTES = 16 << 10;
    private static final int JOURNAL_BYTES = 256 << 20;
    private static final int BLOCK_BYTES = 4096;

    /** A checkpoint starts when the journal is half full or out of files, so ten of 64 MiB defer it until 320 MiB. */
    private static final int JOURNAL_FILES = 10;

    public Restart() {
        super(3);
    }

    @Override
    protected void measure(Trial trial) throws Exception {
        int partitions = trial.scaled(1_000);
        try (BalsaCluster cluster =
                balsa(trial, "journal.count=1", "journal.file.bytes=64MiB", "journal.files=" + JOURNAL_FILES)) {
            cluster.start();
            cluster.createTopic(TOPIC, partitions, Map.of());
            Path data = cluster.processes().brokerDirectory(VICTIM).resolve("data");
            awaitJournalFiles(data);
            cluster.fill(TOPIC, partitions, trial.scaled(JOURNAL_BYTES / RECORD_BYTES), RECORD_BYTES);
            // Acknowledgements need only a majority, and the victim's lag must not count as restart time.
            cluster.awaitRecovery(VICTIM, TOPIC);
            cluster.kill(VICTIM);
            trial.add("Journal, MiB", journalMib(data));
            Await.untilRemote(
                    "new leaders",
                    () -> partitions
                            == cluster.replicasWithout(VICTIM, TOPIC).stream()
                                    .filter(replica -> replica.getRole().equals("LEADER"))
                                    .map(replica -> replica.getTarget().getPartition())
                                    .distinct()
                                    .count());
            Map<Integer, Long> committed = cluster.committedWithout(VICTIM, TOPIC);
            // The others still write segments and compile. With 1,000 idle groups, each uses 10 to 17 % of a core.
            List<Long> others =
                    List.of(cluster.process(1).pid(), cluster.process(2).pid());
            Await.until("quiet brokers", () -> Machine.cpuPercent(others, () -> trial.pause(5)) < 25);

            long startNanos = System.nanoTime();
            cluster.restart(VICTIM);
            try (BrokerProbe victim = new BrokerProbe(cluster.processes().endpoint(VICTIM))) {
                trial.add("Until it listens, s", Await.secondsSince(startNanos));
                victim.awaitMetadata(TOPIC, partitions);
                trial.add("Until the first metadata response, s", Await.secondsSince(startNanos));
                victim.awaitInSync(TOPIC, committed);
                trial.add("Until all replicas are in sync, s", Await.secondsSince(startNanos));
                trial.add(
                        "CPU time until then, s",
                        Machine.cpuSeconds(List.of(cluster.process(VICTIM).pid())));
            }
        }
    }

    /** They are preallocated in the background. Running out would trigger a checkpoint and shorten the replay. */
    private static void awaitJournalFiles(Path data) {
        Await.untilRemote("journal files", () -> {
            try (Stream<Path> files = Files.list(data.resolve("journal"))) {
                return files.filter(file -> file.toString().endsWith(".journal"))
                                .count()
                        == JOURNAL_FILES;
            }
        });
    }

    private static double journalMib(Path data) throws IOException {
        try (StoreInspection store = StoreInspection.open(new ReadOnlyFileIo(), data)) {
            return store.journals().stream()
                            .flatMap(journal -> journal.files().stream())
                            .mapToDouble(file -> file.intact())
                            .sum()
                    * BLOCK_BYTES
                    / (1 << 20);
        }
    }
}
