package dev.balsa.cli.local;

import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Profile;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The option that selects an existing local cluster. */
final class ClusterDirectory {
    @Option(
            names = "--dir",
            paramLabel = "D",
            description = "Directory of the cluster (default: that of the last balsa up).")
    private @Nullable Path directory;

    LocalCluster open() throws IOException {
        Path chosen = chosen();
        return LocalCluster.open(chosen)
                .orElseThrow(() -> new CommandFailure(
                        ExitCode.NOT_FOUND,
                        "there is no cluster in " + chosen,
                        "balsa up, or specify the cluster directory with --dir"));
    }

    private Path chosen() throws IOException {
        if (directory != null) {
            return directory.toAbsolutePath().normalize();
        }
        Path last = Profile.load(System.getenv()).clusterDirectory();
        return last != null ? last : Profile.stateDirectory(System.getenv()).resolve("cluster");
    }
}
