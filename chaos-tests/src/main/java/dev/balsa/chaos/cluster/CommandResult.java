package dev.balsa.chaos.cluster;

import java.util.List;

/** The exit code and output of a {@code balsa} command. */
public record CommandResult(List<String> arguments, int exitCode, String output, String errors) {
    /** @throws AssertionError with the command's output if it failed */
    public CommandResult expectSuccess() {
        if (exitCode != 0) {
            throw new AssertionError(
                    "balsa " + String.join(" ", arguments) + " exited with code " + exitCode + "\n" + output + errors);
        }
        return this;
    }
}
