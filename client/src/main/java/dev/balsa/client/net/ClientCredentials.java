package dev.balsa.client.net;

import static dev.balsa.client.config.SecurityOptions.JAAS_CONFIG;
import static dev.balsa.client.config.SecurityOptions.MECHANISM;
import static dev.balsa.client.config.SecurityOptions.MECHANISMS;
import static dev.balsa.client.config.SecurityOptions.PASSWORD;
import static dev.balsa.client.config.SecurityOptions.PASSWORD_FILE;
import static dev.balsa.client.config.SecurityOptions.TOKEN_ENDPOINT_URL;
import static dev.balsa.client.config.SecurityOptions.TOKEN_FILE;
import static dev.balsa.client.config.SecurityOptions.USERNAME;

import dev.balsa.client.config.ConfigException;
import dev.balsa.client.config.JaasConfig;
import dev.balsa.client.config.OptionValues;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Derives the {@code authorization} header from the {@code sasl.*} options. No error quotes a secret. */
final class ClientCredentials {
    /** RFC 6750, section 2.1. */
    private static final Pattern TOKEN = Pattern.compile("[A-Za-z0-9._~+/-]+=*");

    private final OptionValues options;
    private final JaasConfig jaas;
    private final String mechanism;
    private final boolean isToken;
    private final String user;
    private final String password;

    /** @throws ConfigException unless the options name exactly one credential, which fits the mechanism */
    ClientCredentials(OptionValues options) {
        this.options = options;
        jaas = new JaasConfig(options.text(JAAS_CONFIG));
        mechanism = configuredMechanism();
        options.requireAtMostOne(JAAS_CONFIG, USERNAME);
        options.requireAtMostOne(PASSWORD, PASSWORD_FILE, TOKEN_FILE, TOKEN_ENDPOINT_URL);
        options.requireAtMostOne(USERNAME, TOKEN_FILE, TOKEN_ENDPOINT_URL);
        user = options.has(USERNAME) ? options.text(USERNAME) : jaas.option("username");
        password = options.has(PASSWORD) ? options.text(PASSWORD) : jaas.option("password");
        boolean hasToken = options.has(TOKEN_FILE) || options.has(TOKEN_ENDPOINT_URL);
        isToken = mechanism.isEmpty() ? hasToken : mechanism.equals("OAUTHBEARER");
        if (isToken) {
            tokenFile(options);
        } else if (hasToken) {
            throw new ConfigException("a token conflicts with the mechanism " + mechanism
                    + "; remove the token, or set sasl.mechanism=OAUTHBEARER without a user name and password");
        } else {
            checkPassword();
        }
    }

    private String configuredMechanism() {
        List<String> named = Stream.of(MECHANISM, MECHANISMS)
                .filter(options::isSet)
                .map(options::text)
                .distinct()
                .toList();
        if (named.size() > 1) {
            throw new ConfigException("options " + MECHANISM + " and " + MECHANISMS + " conflict; set only one");
        }
        String chosen = named.isEmpty() ? jaas.mechanism() : named.get(0);
        if (!jaas.allows(chosen)) {
            throw new ConfigException("the login module in " + JAAS_CONFIG + " conflicts with the mechanism " + chosen
                    + "; use PlainLoginModule with PLAIN, or OAuthBearerLoginModule with OAUTHBEARER");
        }
        return chosen;
    }

    private void checkPassword() {
        if (user.isEmpty() || user.contains(":")) {
            throw new ConfigException("a SASL security.protocol needs a user name without a colon in " + USERNAME
                    + " or " + JAAS_CONFIG + ", or a token in " + TOKEN_FILE);
        }
        if (!jaas.option("password").isEmpty()) {
            options.requireAtMostOne(JAAS_CONFIG, PASSWORD, PASSWORD_FILE);
        }
        if (password.isEmpty() && !options.has(PASSWORD_FILE)) {
            throw new ConfigException(
                    "user " + user + " needs a password in " + PASSWORD + ", " + PASSWORD_FILE + " or " + JAAS_CONFIG);
        }
    }

    /** Empty if neither an option nor a login module names one. */
    String mechanism() {
        return mechanism;
    }

    Supplier<String> header() throws IOException {
        if (isToken) {
            return token(tokenFile(options));
        }
        if (options.has(PASSWORD_FILE)) {
            Path file = Path.of(options.text(PASSWORD_FILE));
            return new FollowedFiles<>(List.of(file), () -> basic(user, readLine(file)));
        }
        String header = basic(user, password);
        return () -> header;
    }

    private static String basic(String user, String password) {
        return "Basic " + Base64.getEncoder().encodeToString((user + ":" + password).getBytes(StandardCharsets.UTF_8));
    }

    private static Path tokenFile(OptionValues options) {
        if (options.has(TOKEN_FILE)) {
            return Path.of(options.text(TOKEN_FILE));
        }
        String url = options.text(TOKEN_ENDPOINT_URL);
        if (!url.startsWith("file:")) {
            throw new ConfigException("sasl.mechanism=OAUTHBEARER needs " + TOKEN_FILE
                    + "; the client does not request tokens itself, but follows changes to that file");
        }
        try {
            return Path.of(URI.create(url));
        } catch (IllegalArgumentException unused) {
            throw new ConfigException("option " + TOKEN_ENDPOINT_URL + " is malformed; use file:/PATH");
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
