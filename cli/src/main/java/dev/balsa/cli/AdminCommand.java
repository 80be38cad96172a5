package dev.balsa.cli;

import dev.balsa.client.admin.BalsaAdmin;
import java.io.IOException;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;

/** A command that administers the cluster of its connection options. It succeeds unless {@link #run} throws. */
public abstract class AdminCommand implements Callable<Integer> {
    @Mixin
    protected Terminal terminal = new Terminal();

    @Mixin
    private Connection connection = new Connection();

    private @Nullable BalsaAdmin admin;

    protected abstract void run() throws IOException;

    /** Creates the client on first use, so that a usage error is reported even if no cluster is configured. */
    protected final BalsaAdmin admin() throws IOException {
        if (admin == null) {
            admin = new BalsaAdmin(connection.connect(terminal));
        }
        return admin;
    }

    @Override
    public final Integer call() throws IOException {
        try {
            run();
            return ExitCode.OK;
        } finally {
            if (admin != null) {
                admin.close();
                admin = null;
            }
        }
    }
}
