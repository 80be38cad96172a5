package dev.balsa.broker.security;

import dev.balsa.broker.config.BrokerConfig;
import dev.balsa.broker.config.BrokerKeys;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.security.access.Names;
import dev.balsa.broker.security.access.ScramCredential;
import dev.balsa.broker.security.access.ScramUser;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;

/** The administrator that the controller creates in a new cluster. */
public record BootstrapAdministrator(String name, Path passwordFile) {
    private static final int MAX_FILE_BYTES = 4 << 10;

    static Optional<BootstrapAdministrator> of(BrokerConfig config) {
        String file = config.get(BrokerKeys.BOOTSTRAP_ADMIN_PASSWORD_FILE);
        return file.isEmpty()
                ? Optional.empty()
                : Optional.of(new BootstrapAdministrator(config.get(BrokerKeys.BOOTSTRAP_ADMIN_USER), Path.of(file)));
    }

    /**
     * @param salts supplies random values
     * @throws IOException with a remedy, if the options are invalid or the file is unreadable
     */
    public ScramUser read(Supplier<UUID> salts) throws IOException {
        try {
            return new ScramUser(name, ScramCredential.ofPassword(password(), salts));
        } catch (FailureException e) {
            throw invalid(e);
        }
    }

    /** Fails as {@link #read} does, but does not hash the password. */
    void check() throws IOException {
        try {
            ScramCredential.checkPassword(password());
        } catch (FailureException e) {
            throw invalid(e);
        }
    }

    private String password() throws IOException, FailureException {
        Names.checkUser(name);
        try (InputStream in = Files.newInputStream(passwordFile)) {
            return new String(in.readNBytes(MAX_FILE_BYTES), StandardCharsets.UTF_8)
                    .lines()
                    .findFirst()
                    .orElse("");
        } catch (IOException e) {
            throw new IOException(
                    "cannot read bootstrap.admin.password.file=" + passwordFile
                            + "; correct the path and its permissions, or remove the option once the cluster exists",
                    e);
        }
    }

    private static IOException invalid(FailureException cause) {
        return new IOException(
                "bootstrap.admin.user or bootstrap.admin.password.file is invalid: "
                        + cause.failure().message(),
                cause);
    }
}
