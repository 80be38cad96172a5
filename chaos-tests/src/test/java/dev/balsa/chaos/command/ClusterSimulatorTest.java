package dev.balsa.chaos.command;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.simulated.SimulatedOptions;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Terminal;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

class ClusterSimulatorTest {
    @Test
    void batchFailsIfACheckerHadNothingToCheck() {
        StringWriter output = new StringWriter();
        int exitCode =
                new CommandLine(new OneSeed()).setOut(new PrintWriter(output)).execute();

        assertEquals(ExitCode.FAILED, exitCode, output::toString);
        assertTrue(output.toString().contains("1 seeds, 0 violations"), output::toString);
        assertTrue(output.toString().contains("nothing to check for: "), output::toString);
        assertTrue(
                Pattern.compile("two-leaders +[1-9]").matcher(output.toString()).find(), output::toString);
    }

    /** No single seed has every feature. */
    @CommandLine.Command
    private static final class OneSeed implements Callable<Integer> {
        @CommandLine.Mixin
        private Terminal terminal = new Terminal();

        @Override
        public Integer call() throws InterruptedException {
            return new ClusterSimulator(SimulatedOptions.DEFAULT, false, terminal).runSeeds(1, 1, 1, 1);
        }
    }
}
