package dev.balsa.broker.server;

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

/** Reads the administrator that the controller creates in a new cluster. */
final class FirstAdministrator {
    private static final int MAX_FILE_BYTES = 4 << 10;

    private FirstAdministrator() {}

    /**
     * @param salts supplies random values
     * @throws IOException with a remedy, if the options are invalid or the file is unreadable
     */
    static Optional<ScramUser> read(BrokerConfig config, Supplier<UUID> salts) throws IOException {
        String file = config.get(BrokerKeys.BOOTSTRAP_ADMIN_PASSWORD_FILE);
        if (file.isEmpty()) {
            return Optional.empty();
        }
        String name = config.get(BrokerKeys.BOOTSTRAP_ADMIN_USER);
        try (InputStream in = Files.newInputStream(Path.of(file))) {
            Names.checkUser(name);
            String password = new String(in.readNBytes(MAX_FILE_BYTES), StandardCharsets.UTF_8)
                    .lines()
                    .findFirst()
                    .orElse("");
            return Optional.of(new ScramUser(name, ScramCredential.ofPassword(password, salts)));
        } catch (FailureException e) {
            throw new IOException(
                    "bootstrap.admin.user or bootstrap.admin.password.file is invalid: "
                            + e.failure().message(),
                    e);
        } catch (IOException e) {
            throw new IOException(
                    "cannot read bootstrap.admin.password.file=" + file
                            + "; correct the path and its permissions, or remove the option once the cluster exists",
                    e);
        }
    }
}
