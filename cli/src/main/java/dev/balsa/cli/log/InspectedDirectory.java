package dev.balsa.cli.log;

import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.log.io.ReadOnlyFileIo;
import dev.balsa.log.store.OrphanInspection;
import dev.balsa.log.store.StoreInspection;
import dev.balsa.log.store.StoreInspection.Replica;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Arguments that select the data directories and partitions to inspect. */
@Command
final class InspectedDirectory {
    @Parameters(
            paramLabel = "DIR",
            arity = "1..*",
            description = "Data directories of the broker (its log.dir or log.dirs).")
    private List<Path> directories = List.of();

    @Option(
            names = {"-p", "--partition"},
            paramLabel = "TOPIC-N",
            description = "Only this partition, for example logs-0.")
    private @Nullable String partition;

    /** An action on one data directory. */
    @FunctionalInterface
    interface Visitor {
        void visit(StoreInspection store) throws IOException;
    }

    /** An action on the directory of a former replica. */
    @FunctionalInterface
    interface OrphanVisitor {
        void visit(OrphanInspection orphan) throws IOException;
    }

    void forEach(Visitor visitor) throws IOException {
        forEach(visitor, orphan -> {
            throw new CommandFailure(
                    ExitCode.FAILED,
                    "the directory holds only a former replica of " + orphan.name(),
                    "read it with `balsa log dump --records`");
        });
    }

    /** Fails if a partition was selected that none of the directories has. */
    void forEach(Visitor visitor, OrphanVisitor orphanVisitor) throws IOException {
        boolean isFound = partition == null;
        for (Path directory : directories) {
            OrphanInspection orphan =
                    OrphanInspection.open(new ReadOnlyFileIo(), directory).orElse(null);
            if (orphan == null) {
                try (StoreInspection store = StoreInspection.open(new ReadOnlyFileIo(), directory)) {
                    isFound = isFound || !replicas(store).isEmpty();
                    visitor.visit(store);
                }
            } else if (partition == null || partition.equals(orphan.name())) {
                isFound = true;
                orphanVisitor.visit(orphan);
            }
        }
        if (!isFound) {
            throw new CommandFailure(
                    ExitCode.FAILED,
                    "no replica of " + partition + " is in " + directories,
                    "check the name, or pass the directory in orphans/ if the replica has moved there");
        }
    }

    List<Replica> replicas(StoreInspection store) throws IOException {
        return store.replicas().stream()
                .filter(replica -> partition == null || partition.equals(replica.name()))
                .toList();
    }

    boolean isUnfiltered() {
        return partition == null;
    }
}
