package dev.balsa.client.net;

import static dev.balsa.client.config.SecurityOptions.JAAS_CONFIG;
import static dev.balsa.client.config.SecurityOptions.MECHANISM;
import static dev.balsa.client.config.SecurityOptions.PASSWORD;
import static dev.balsa.client.config.SecurityOptions.PASSWORD_FILE;
import static dev.balsa.client.config.SecurityOptions.TOKEN_ENDPOINT_URL;
import static dev.balsa.client.config.SecurityOptions.TOKEN_FILE;
import static dev.balsa.client.config.SecurityOptions.USERNAME;

import dev.balsa.client.config.ConfigException;
import dev.balsa.client.config.OptionValues;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Derives the {@code authorization} header from the {@code sasl.*} options. No error quotes a secret. */
final class ClientCredentials {
    private static final Pattern JAAS_OPTION =
            Pattern.compile("(\\w+)\\s*=\\s*(?:([\"'])((?:\\\\.|(?!\\2).)*+)\\2|([^\\s;]+))");
    /** RFC 6750, section 2.1. */
    private static final Pattern TOKEN = Pattern.compile("[A-Za-z0-9._~+/-]+=*");

    private ClientCredentials() {}

    static Supplier<String> of(OptionValues options) throws IOException {
        boolean isToken = options.isSet(MECHANISM)
                ? options.text(MECHANISM).equals("OAUTHBEARER")
                : !options.text(TOKEN_FILE).isEmpty();
        return isToken ? token(tokenFile(options)) : password(options);
    }

    private static Supplier<String> password(OptionValues options) throws IOException {
        Map<String, String> jaas = parseJaas(options.text(JAAS_CONFIG));
        String user = options.text(USERNAME).isEmpty() ? jaas.getOrDefault("username", "") : options.text(USERNAME);
        if (user.isEmpty() || user.contains(":")) {
            throw new ConfigException("a SASL security.protocol needs a user name without a colon in " + USERNAME
                    + " or " + JAAS_CONFIG + ", or a token in " + TOKEN_FILE);
        }
        if (!options.text(PASSWORD_FILE).isEmpty()) {
            Path file = Path.of(options.text(PASSWORD_FILE));
            return new FollowedFiles<>(List.of(file), () -> basic(user, readLine(file)));
        }
        String password = options.text(PASSWORD).isEmpty() ? jaas.getOrDefault("password", "") : options.text(PASSWORD);
        if (password.isEmpty()) {
            throw new ConfigException(
                    "user " + user + " needs a password in " + PASSWORD + ", " + PASSWORD_FILE + " or " + JAAS_CONFIG);
        }
        String header = basic(user, password);
        return () -> header;
    }

    private static Map<String, String> parseJaas(String line) {
        Map<String, String> options = new HashMap<>();
        for (Matcher option = JAAS_OPTION.matcher(line); option.find(); ) {
            String quoted = option.group(3);
            options.put(option.group(1), quoted == null ? option.group(4) : quoted.replaceAll("\\\\(.)", "$1"));
        }
        return options;
    }

    private static String basic(String user, String password) {
        return "Basic " + Base64.getEncoder().encodeToString((user + ":" + password).getBytes(StandardCharsets.UTF_8));
    }

    private static Path tokenFile(OptionValues options) {
        if (!options.text(TOKEN_FILE).isEmpty()) {
            return Path.of(options.text(TOKEN_FILE));
        }
        String url = options.text(TOKEN_ENDPOINT_URL);
        if (!url.startsWith("file:")) {
            throw new ConfigException("sasl.mechanism=OAUTHBEARER needs " + TOKEN_FILE
                    + "; the client does not request tokens itself, but follows changes to that file");
        }
        try {
            return Path.of(URI.create(url));
        } catch (IllegalArgumentException e) {
            throw new ConfigException("option " + TOKEN_ENDPOINT_URL + ": " + e.getMessage());
        }
    }

    private static Supplier<String> token(Path file) throws IOException {
        return new FollowedFiles<>(List.of(file), () -> {
            String token = readLine(file).strip();
            if (!TOKEN.matcher(token).matches()) {
                throw new IOException(file + " must hold only the token");
            }
            return "Bearer " + token;
        });
    }

    private static String readLine(Path file) throws IOException {
        if (!Files.isReadable(file)) {
            throw new IOException(file + " does not exist or is not readable");
        }
        return Files.readString(file)
                .lines()
                .findFirst()
                .filter(line -> !line.isEmpty())
                .orElseThrow(() -> new IOException(file + " is empty"));
    }
}
