package dev.balsa.cli;

import dev.balsa.client.config.SecurityOptions;
import dev.balsa.common.config.ConfigKey;
import java.io.Console;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Options for TLS and credentials. None takes a secret, since other users can see a process's arguments. */
final class SecurityFlags {
    static final Set<String> MECHANISM_OPTIONS = Set.of(SecurityOptions.MECHANISM, SecurityOptions.MECHANISMS);

    private static final String PASSWORD_VARIABLE = "BALSA_PASSWORD";

    @Option(names = "--ca", paramLabel = "FILE", description = "Use TLS, and trust the CAs in this PEM file.")
    private @Nullable Path ca;

    @Option(names = "--cert", paramLabel = "FILE", description = "Authenticate with the certificate in this PEM file.")
    private @Nullable Path certificate;

    @Option(
            names = "--key",
            paramLabel = "FILE",
            description = "PEM file with the key of --cert (default: the same path, ending in .key).")
    private @Nullable Path key;

    @Option(
            names = "--user",
            paramLabel = "NAME",
            description = "Authenticate with a password from --password-file, $BALSA_PASSWORD or a prompt.")
    private @Nullable String user;

    @Option(names = "--password-file", paramLabel = "FILE", description = "File with the password of --user.")
    private @Nullable Path passwordFile;

    @Option(names = "--token-file", paramLabel = "FILE", description = "Authenticate with the JWT in this file.")
    private @Nullable Path tokenFile;

    private @Nullable String promptedPassword;

    /** Overrides the options of a profile. A credential given here replaces all of the profile's. */
    void applyTo(Map<String, String> options) {
        if ((key != null && certificate == null) || (passwordFile != null && user == null)) {
            throw new CommandFailure(
                    ExitCode.USAGE, "--key needs --cert, and --password-file needs --user", "balsa --help");
        }
        if (user != null && tokenFile != null) {
            throw new CommandFailure(ExitCode.USAGE, "--user and --token-file conflict", "only one of them");
        }
        if (ca != null) {
            remove(options, "ssl[.]truststore[.].*");
            options.put(SecurityOptions.CA_LOCATION, ca.toString());
            options.merge(
                    SecurityOptions.SECURITY_PROTOCOL,
                    "SSL",
                    (old, ssl) -> old.strip().toUpperCase(Locale.ROOT).startsWith("SASL") ? "SASL_SSL" : ssl);
        }
        if (certificate == null && user == null && tokenFile == null) {
            return;
        }
        boolean isUnencrypted = certificate == null
                && "SASL_PLAINTEXT"
                        .equalsIgnoreCase(options.getOrDefault(SecurityOptions.SECURITY_PROTOCOL, "")
                                .strip());
        // SCRAM keeps a password secret, and without TLS it is the only protection that the profile has.
        Optional<String> scram = user != null || isUnencrypted ? scram(options) : Optional.empty();
        remove(options, "sasl[.].*|ssl[.](keystore|key|certificate)[.].*");
        scram.ifPresent(mechanism -> options.put(SecurityOptions.MECHANISM, mechanism));
        if (!isUnencrypted) {
            options.put(SecurityOptions.SECURITY_PROTOCOL, user == null && tokenFile == null ? "SSL" : "SASL_SSL");
        }
        if (certificate != null) {
            options.put(SecurityOptions.CERTIFICATE_LOCATION, certificate.toString());
            options.put(
                    SecurityOptions.KEY_LOCATION,
                    key != null ? key.toString() : certificate.toString().replaceFirst("[.](pem|crt)$", "") + ".key");
        }
        if (tokenFile != null) {
            options.put(SecurityOptions.TOKEN_FILE, tokenFile.toString());
        } else if (user != null && passwordFile != null) {
            options.put(SecurityOptions.USERNAME, user);
            options.put(SecurityOptions.PASSWORD_FILE, passwordFile.toString());
        } else if (user != null) {
            options.put(SecurityOptions.USERNAME, user);
            options.put(SecurityOptions.PASSWORD, password(user));
        }
    }

    /** Leaves unknown options, which are rejected later. */
    private static void remove(Map<String, String> options, String names) {
        SecurityOptions.KEYS.stream()
                .map(ConfigKey::name)
                .filter(name -> name.matches(names))
                .forEach(options::remove);
    }

    /** Returns a mechanism that is not known to send the secret itself, so also a misspelled one. */
    private static Optional<String> scram(Map<String, String> options) {
        return MECHANISM_OPTIONS.stream()
                .map(name -> options.getOrDefault(name, "").strip())
                .filter(mechanism -> !mechanism.matches("(?i)|PLAIN|OAUTHBEARER"))
                .findFirst()
                .or(() -> Optional.of("SCRAM-SHA-256")
                        .filter(_ -> options.getOrDefault(SecurityOptions.JAAS_CONFIG, "")
                                .contains("ScramLoginModule")));
    }

    @SuppressWarnings("SystemConsoleNull") // JDK 25 returns null again without a terminal.
    private String password(String name) {
        String fromEnvironment = System.getenv(PASSWORD_VARIABLE);
        if (fromEnvironment != null && !fromEnvironment.isEmpty()) {
            return fromEnvironment;
        }
        if (promptedPassword == null) {
            Console console = System.console();
            char[] typed =
                    console == null || !console.isTerminal() ? null : console.readPassword("Password of %s: ", name);
            if (typed == null) {
                throw new CommandFailure(
                        ExitCode.USAGE,
                        "--user " + name + " needs a password",
                        "--password-file FILE, or set $" + PASSWORD_VARIABLE);
            }
            promptedPassword = new String(typed);
        }
        return promptedPassword;
    }
}
