package dev.balsa.cli.process;

import dev.balsa.broker.config.BrokerConfig;
import dev.balsa.broker.config.ConfigException;
import dev.balsa.broker.config.ConfigReader;
import dev.balsa.broker.server.BrokerServer;
import dev.balsa.broker.server.BrokerSettings;
import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ErrorMapper;
import dev.balsa.cli.ExitCode;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Entry point for the brokers of a local cluster. Equivalent to {@code balsa server start --config FILE}, but skips
 * building the command tree, which costs a quarter of a broker's startup CPU time.
 */
public final class BrokerMain {
    private BrokerMain() {}

    /** @param arguments the configuration file */
    public static void main(String[] arguments) {
        System.exit(run(Path.of(arguments[0])));
    }

    private static int run(Path file) {
        try {
            ConfigReader reader =
                    new ConfigReader(BrokerSettings.OPTIONS).file(file).environment(System.getenv());
            reader.warnings().forEach(warning -> System.err.println("warning: " + warning));
            return run(read(reader));
        } catch (IOException | RuntimeException e) {
            CommandFailure failure = ErrorMapper.of(e);
            System.err.println(failure.line());
            return failure.exitCode();
        }
    }

    /** Runs a broker until it stops; returns the exit code. */
    public static int run(BrokerConfig config) throws IOException {
        try {
            return BrokerServer.run(config) == BrokerServer.STOPPED ? ExitCode.OK : ExitCode.FAILED;
        } catch (ConfigException e) {
            throw failure(e);
        }
    }

    /** @throws CommandFailure listing all configuration errors */
    public static BrokerConfig read(ConfigReader reader) {
        try {
            return reader.read();
        } catch (ConfigException e) {
            throw failure(e);
        }
    }

    private static CommandFailure failure(ConfigException problem) {
        return new CommandFailure(
                ExitCode.USAGE, String.join("; ", problem.problems()), "balsa server check-config shows all options");
    }
}
