package dev.balsa.cli.log;

import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Json;
import dev.balsa.cli.Terminal;
import dev.balsa.log.journal.JournalInspection;
import dev.balsa.log.segment.SegmentInspection;
import dev.balsa.log.store.StoreInspection;
import dev.balsa.log.store.StoreInspection.Replica;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
        name = "verify",
        description = {
            "Checks the journal, segments and compacted files for corruption.",
            "Exits with 0 if none is found, otherwise 1. A torn last write was never acknowledged and"
                    + " does not count as corruption.",
            "A single disk cannot reveal whether the device lost an entire final write after fsync."
        },
        footer = {"", "Example:", "  balsa log verify /var/lib/balsa"})
final class VerifyCommand implements Callable<Integer> {
    @Mixin
    private Terminal terminal = new Terminal();

    @Mixin
    private InspectedDirectory directory = new InspectedDirectory();

    @Override
    public Integer call() throws IOException {
        List<String> faults = new ArrayList<>();
        directory.forEach(store -> verify(store, faults));
        faults.forEach(terminal::line);
        terminal.result(
                Json.of("intact", faults.isEmpty(), "corruptions", faults),
                faults.isEmpty() ? "no corruption found" : faults.size() + " corruptions found");
        return faults.isEmpty() ? ExitCode.OK : ExitCode.FAILED;
    }

    private void verify(StoreInspection store, List<String> faults) throws IOException {
        faults.addAll(store.lostJournals());
        faults.addAll(store.duplicateReplicas());
        if (directory.isUnfiltered()) {
            for (int number = 0; number < store.journals().size(); number++) {
                verify(store.journalName(number), store.journals().get(number), faults);
            }
        }
        List<Replica> replicas = directory.replicas(store);
        for (Replica replica : replicas) {
            try (SegmentInspection segments = store.segments(replica)) {
                faults.addAll(segments.verify());
            }
            faults.addAll(store.compacted(replica).verify());
        }
        terminal.line("partitions: " + replicas.size());
    }

    private void verify(String name, JournalInspection journal, List<String> faults) {
        journal.corruption().forEach(corruption -> faults.add(name + ": " + corruption));
        terminal.line(name + ": " + journal.frameCount() + " frames"
                + (journal.isTorn() ? ", the last write is torn and will be truncated" : ""));
        terminal.line(name + ": later frames confirm that all writes up to frame " + journal.provenLsn()
                + " are complete; this disk cannot show whether a frame after " + journal.lastLsn()
                + " was fsynced and then lost entirely");
    }
}
