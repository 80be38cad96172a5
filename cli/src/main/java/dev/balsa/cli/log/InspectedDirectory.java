package dev.balsa.cli.log;

import dev.balsa.log.io.ReadOnlyFileIo;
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

    void forEach(Visitor visitor) throws IOException {
        for (Path directory : directories) {
            try (StoreInspection store = StoreInspection.open(new ReadOnlyFileIo(), directory)) {
                visitor.visit(store);
            }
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
