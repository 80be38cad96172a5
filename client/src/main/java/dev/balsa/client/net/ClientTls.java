package dev.balsa.client.net;

import static dev.balsa.client.config.SecurityOptions.CA_LOCATION;
import static dev.balsa.client.config.SecurityOptions.CERTIFICATE_LOCATION;
import static dev.balsa.client.config.SecurityOptions.CIPHER_SUITES;
import static dev.balsa.client.config.SecurityOptions.ENABLED_PROTOCOLS;
import static dev.balsa.client.config.SecurityOptions.ENDPOINT_IDENTIFICATION;
import static dev.balsa.client.config.SecurityOptions.KEYSTORE_CERTIFICATE_CHAIN;
import static dev.balsa.client.config.SecurityOptions.KEYSTORE_KEY;
import static dev.balsa.client.config.SecurityOptions.KEYSTORE_LOCATION;
import static dev.balsa.client.config.SecurityOptions.KEYSTORE_PASSWORD;
import static dev.balsa.client.config.SecurityOptions.KEYSTORE_TYPE;
import static dev.balsa.client.config.SecurityOptions.KEY_LOCATION;
import static dev.balsa.client.config.SecurityOptions.KEY_PASSWORD;
import static dev.balsa.client.config.SecurityOptions.TRUSTSTORE_CERTIFICATES;
import static dev.balsa.client.config.SecurityOptions.TRUSTSTORE_LOCATION;
import static dev.balsa.client.config.SecurityOptions.TRUSTSTORE_PASSWORD;
import static dev.balsa.client.config.SecurityOptions.TRUSTSTORE_TYPE;

import dev.balsa.client.config.ConfigException;
import dev.balsa.client.config.OptionValues;
import dev.balsa.common.config.ConfigType;
import dev.balsa.common.tls.CurrentSslContext;
import dev.balsa.common.tls.Pem;
import dev.balsa.common.tls.TlsIdentity;
import dev.balsa.common.tls.Trust;
import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContextBuilder;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/** Builds a client's TLS context from the {@code ssl.*} options. */
final class ClientTls {
    private static final List<String> PROTOCOLS = List.of("TLSv1.2", "TLSv1.3");

    /** Older configurations list these, which are never offered. */
    private static final List<String> OBSOLETE_PROTOCOLS = List.of("TLSv1", "TLSv1.1");

    private final OptionValues options;
    private final List<String> protocols;
    private final List<String> ciphers;

    ClientTls(OptionValues options) {
        this.options = options;
        options.requireAtMostOne(CA_LOCATION, TRUSTSTORE_LOCATION, TRUSTSTORE_CERTIFICATES);
        options.requireAtMostOne(CERTIFICATE_LOCATION, KEYSTORE_LOCATION, KEYSTORE_CERTIFICATE_CHAIN);
        requireBothOrNeither(CERTIFICATE_LOCATION, KEY_LOCATION);
        requireBothOrNeither(KEYSTORE_CERTIFICATE_CHAIN, KEYSTORE_KEY);
        requireFor(TRUSTSTORE_PASSWORD, TRUSTSTORE_LOCATION);
        requireFor(KEYSTORE_PASSWORD, KEYSTORE_LOCATION);
        requireFor(KEY_PASSWORD, KEY_LOCATION, KEYSTORE_LOCATION, KEYSTORE_KEY);
        List<String> enabled = new ArrayList<>(options.list(ENABLED_PROTOCOLS));
        enabled.removeAll(OBSOLETE_PROTOCOLS);
        if (enabled.isEmpty() || !PROTOCOLS.containsAll(enabled)) {
            throw new ConfigException("option " + ENABLED_PROTOCOLS + " has an unsupported version; use " + PROTOCOLS);
        }
        protocols = List.copyOf(enabled);
        ciphers = ConfigType.elements(options.text(CIPHER_SUITES));
        for (String cipher : ciphers) {
            if (!List.of(((SSLSocketFactory) SSLSocketFactory.getDefault()).getSupportedCipherSuites())
                    .contains(cipher)) {
                throw new ConfigException("option " + CIPHER_SUITES + " names the unsupported suite '" + cipher
                        + "'; use Java's names, such as TLS_AES_128_GCM_SHA256");
            }
        }
    }

    /** Returns the versions and cipher suites for a socket. */
    SSLParameters parameters() {
        return new SSLParameters(
                ciphers.isEmpty() ? null : ciphers.toArray(String[]::new), protocols.toArray(String[]::new));
    }

    /** Returns a context whose new connections follow changes to the files. */
    SslContext context() throws IOException {
        List<Path> files = Stream.of(
                        CA_LOCATION, CERTIFICATE_LOCATION, KEY_LOCATION, TRUSTSTORE_LOCATION, KEYSTORE_LOCATION)
                .filter(this::has)
                .map(this::path)
                .toList();
        return new CurrentSslContext(new FollowedFiles<>(files, this::load));
    }

    private SslContext load() throws IOException {
        try {
            SslContextBuilder builder = GrpcSslContexts.forClient()
                    .trustManager(hostTrust())
                    .endpointIdentificationAlgorithm("HTTPS")
                    .protocols(protocols);
            KeyManagerFactory keys = keys();
            if (keys != null) {
                builder.keyManager(keys);
            }
            if (has(CIPHER_SUITES)) {
                builder.ciphers(ciphers);
            }
            return builder.build();
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    SSLContext jdkContext() throws IOException, GeneralSecurityException {
        KeyManagerFactory keys = keys();
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(keys == null ? null : keys.getKeyManagers(), new TrustManager[] {hostTrust()}, null);
        return context;
    }

    private X509ExtendedTrustManager hostTrust() throws IOException, GeneralSecurityException {
        return options.text(ENDPOINT_IDENTIFICATION).equals("https") ? trust() : new AnyHostTrust(trust());
    }

    private X509ExtendedTrustManager trust() throws IOException, GeneralSecurityException {
        if (has(CA_LOCATION)) {
            return Trust.of(Pem.read(path(CA_LOCATION)).certificates());
        } else if (has(TRUSTSTORE_CERTIFICATES)) {
            return Trust.of(inline(TRUSTSTORE_CERTIFICATES).certificates());
        } else if (!has(TRUSTSTORE_LOCATION)) {
            return Trust.of((KeyStore) null);
        } else if (options.text(TRUSTSTORE_TYPE).equals("PEM")) {
            return Trust.of(Pem.read(path(TRUSTSTORE_LOCATION)).certificates());
        }
        X509ExtendedTrustManager trust = Trust.of(store(TRUSTSTORE_LOCATION, TRUSTSTORE_TYPE, TRUSTSTORE_PASSWORD));
        if (trust.getAcceptedIssuers().length == 0) {
            throw new IOException(
                    path(TRUSTSTORE_LOCATION) + " holds no trusted certificate; check " + TRUSTSTORE_PASSWORD);
        }
        return trust;
    }

    private @Nullable KeyManagerFactory keys() throws IOException, GeneralSecurityException {
        if (has(CERTIFICATE_LOCATION)) {
            return keys(Pem.read(path(CERTIFICATE_LOCATION)), Pem.read(path(KEY_LOCATION)));
        } else if (has(KEYSTORE_CERTIFICATE_CHAIN)) {
            return keys(inline(KEYSTORE_CERTIFICATE_CHAIN), inline(KEYSTORE_KEY));
        } else if (!has(KEYSTORE_LOCATION)) {
            return null;
        } else if (options.text(KEYSTORE_TYPE).equals("PEM")) {
            Pem both = Pem.read(path(KEYSTORE_LOCATION));
            return keys(both, both);
        }
        KeyManagerFactory factory = KeyManagerFactory.getInstance("SunX509");
        factory.init(
                store(KEYSTORE_LOCATION, KEYSTORE_TYPE, KEYSTORE_PASSWORD),
                options.text(has(KEY_PASSWORD) ? KEY_PASSWORD : KEYSTORE_PASSWORD)
                        .toCharArray());
        return factory;
    }

    private KeyManagerFactory keys(Pem certificates, Pem key) throws IOException {
        return TlsIdentity.parse(certificates, key, has(KEY_PASSWORD) ? options.text(KEY_PASSWORD) : null)
                .keyManagers();
    }

    private KeyStore store(String location, String type, String password) throws IOException, GeneralSecurityException {
        KeyStore store = KeyStore.getInstance(options.text(type));
        try (InputStream in = Files.newInputStream(path(location))) {
            store.load(in, has(password) ? options.text(password).toCharArray() : null);
            return store;
        } catch (IOException e) {
            throw new IOException(
                    "cannot read " + path(location) + " as " + options.text(type) + " ("
                            + Objects.requireNonNullElse(e.getMessage(), "it is truncated") + "); check " + location
                            + ", " + type + " and " + password,
                    e);
        }
    }

    private Pem inline(String option) {
        return new Pem(option, options.text(option));
    }

    private Path path(String option) {
        return Path.of(options.text(option));
    }

    private boolean has(String option) {
        return options.has(option);
    }

    private void requireFor(String password, String... files) {
        if (has(password) && Stream.of(files).noneMatch(this::has)) {
            throw new ConfigException("option " + password + " has no effect without " + String.join(" or ", files)
                    + "; set that too, or remove the password");
        }
    }

    private void requireBothOrNeither(String first, String second) {
        if (has(first) != has(second)) {
            throw new ConfigException("options " + first + " and " + second + " must be set together");
        }
    }
}
