package dev.balsa.chaos;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Runs a system command to completion. */
public final class Shell {
    private static final long TIMEOUT_SECONDS = 60;

    private Shell() {}

    /** @throws IOException with the command's output if it fails or takes more than a minute */
    public static String run(String... command) throws IOException {
        return runWith("", command);
    }

    /**
     * @param input the command's standard input
     * @throws IOException with the command's output if it fails or takes more than a minute
     */
    public static String runWith(String input, String... command) throws IOException {
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        try (var stdin = process.getOutputStream()) {
            stdin.write(input.getBytes(StandardCharsets.UTF_8));
        }
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        try {
            if (!process.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                process.destroyForcibly();
                throw new IOException(List.of(command) + " did not exit within " + TIMEOUT_SECONDS + " s");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while running " + List.of(command), e);
        }
        if (process.exitValue() != 0) {
            throw new IOException(
                    List.of(command) + " exited with code " + process.exitValue() + ": " + output.strip());
        }
        return output;
    }
}
