package dev.balsa.chaos.net;

import dev.balsa.chaos.Shell;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A broker's network link. While impaired, it is routed through a relay process ({@code link-relay.c}); otherwise it is
 * attached directly to the bridge. The relay always exits with this process. Thread-safe.
 */
final class ImpairedLink implements AutoCloseable {
    private static final String SOURCE = "link-relay.c";
    private static final String READY = "ready\n";

    private final Path program;
    private final String bridge;
    private final String wire;
    private final Map<Integer, Impairment> impairments = new HashMap<>();
    private int nextFault;
    private @Nullable Process relay;

    /**
     * @param program the relay executable from {@link #compile}
     * @param wire the link's device on the bridge side
     */
    ImpairedLink(Path program, String bridge, String wire) {
        this.program = program;
        this.bridge = bridge;
        this.wire = wire;
    }

    /** Compiles the relay and returns its path. Requires a C compiler. */
    static Path compile(Path directory) throws IOException {
        Path source = directory.resolve(SOURCE);
        Path program = directory.resolve("link-relay").toAbsolutePath();
        try (InputStream text = ImpairedLink.class.getResourceAsStream(SOURCE)) {
            if (text == null) {
                throw new IOException(SOURCE + " is missing from the class path");
            }
            Files.write(source, text.readAllBytes());
        }
        Shell.run("gcc", "-O2", "-o", program.toString(), source.toString());
        return program;
    }

    /** Adds an impairment. If several overlap, the maximum of each parameter applies. */
    synchronized Undo impair(Impairment impairment) throws IOException {
        int fault = nextFault++;
        impairments.put(fault, impairment);
        apply();
        return () -> {
            synchronized (this) {
                impairments.remove(fault);
                apply();
            }
        };
    }

    private void apply() throws IOException {
        if (impairments.isEmpty()) {
            bypassRelay();
            return;
        }
        Process running = relay;
        if (running == null) {
            running = start();
            relay = running;
            // Detach before attaching: with both devices on the bridge, frames would loop.
            Shell.run("ip", "link", "set", wire, "nomaster");
            Shell.run("ip", "link", "set", tap(), "master", bridge, "up");
        }
        running.getOutputStream()
                .write(Impairment.worst(impairments.values()).command().getBytes(StandardCharsets.US_ASCII));
        running.getOutputStream().flush();
    }

    /** Returns the number of frames from the host that the running relay has passed on, or 0 if none runs. */
    synchronized long relayedFrames() throws IOException {
        Path counter = Path.of("/sys/class/net", tap(), "statistics/rx_packets");
        return relay == null ? 0 : Long.parseLong(Files.readString(counter).strip());
    }

    private String tap() {
        return wire + "t";
    }

    private Process start() throws IOException {
        Process started = new ProcessBuilder(program.toString(), wire, tap())
                .redirectErrorStream(true)
                .start();
        String response = new String(started.getInputStream().readNBytes(READY.length()), StandardCharsets.US_ASCII);
        if (!response.equals(READY)) {
            throw new IOException("The link relay failed to start: " + response
                    + new String(started.getInputStream().readAllBytes(), StandardCharsets.US_ASCII));
        }
        return started;
    }

    private void bypassRelay() throws IOException {
        stopRelay();
        Shell.run("ip", "link", "set", wire, "master", bridge, "up");
    }

    private void stopRelay() throws IOException {
        Process running = relay;
        if (running != null) {
            relay = null;
            running.getOutputStream().close();
            running.onExit().join();
        }
    }

    /** Stops the relay, dropping frames in flight. */
    @Override
    public synchronized void close() throws IOException {
        impairments.clear();
        stopRelay();
    }
}
