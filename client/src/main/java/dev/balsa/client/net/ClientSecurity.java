package dev.balsa.client.net;

import dev.balsa.client.config.ConfigException;
import dev.balsa.client.config.OptionTable;
import dev.balsa.client.config.OptionValues;
import dev.balsa.client.config.SecurityOptions;
import dev.balsa.common.net.ChannelSecurity;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.util.Map;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import org.jspecify.annotations.Nullable;

/** Applies the {@link SecurityOptions}. Immutable. */
public final class ClientSecurity {
    private static final OptionTable TABLE = new OptionTable(SecurityOptions.KEYS);

    private final String protocol;
    private final ClientTls tls;
    private final @Nullable ClientCredentials credentials;

    private ClientSecurity(OptionValues values) {
        protocol = values.text(SecurityOptions.SECURITY_PROTOCOL);
        tls = new ClientTls(values);
        credentials = protocol.startsWith("SASL") ? new ClientCredentials(values) : null;
    }

    /**
     * Validates the security options of a client configuration, without reading their files, and ignores the others.
     *
     * @throws ConfigException if one is unknown, unsupported or unused, or if they conflict
     */
    public static ClientSecurity parse(Map<?, ?> options) {
        return new ClientSecurity(TABLE.read(options));
    }

    /**
     * Returns the security of a gRPC client.
     *
     * @throws ConfigException as {@link #parse} does, if the options ask for SCRAM, or if a file is unusable
     */
    public static ChannelSecurity of(Map<?, ?> options) {
        ClientSecurity security = parse(options);
        // An application that was ported from Kafka relies on SCRAM to keep its password to itself.
        if (security.mechanism().startsWith("SCRAM")) {
            throw new ConfigException("gRPC has no SCRAM exchange, so the client would send the password itself"
                    + (security.usesTls() ? ", inside TLS; " : ", unencrypted; use SASL_SSL, and ")
                    + "accept that with sasl.mechanism=PLAIN, and PlainLoginModule in any sasl.jaas.config");
        }
        return security.load();
    }

    /** Returns the configured SASL mechanism in upper case, or an empty string. */
    public String mechanism() {
        return credentials == null ? "" : credentials.mechanism();
    }

    /**
     * Reads the files. The caller must send the credentials only by the {@link #mechanism}.
     *
     * @throws ConfigException if a file is unusable
     */
    public ChannelSecurity load() {
        try {
            return new ChannelSecurity(
                    usesTls() ? tls.context() : null, credentials == null ? null : credentials.header());
        } catch (IOException e) {
            throw new ConfigException("cannot set up security.protocol=" + protocol + ": " + e.getMessage());
        }
    }

    /**
     * Returns the CAs and the certificate for use with sockets, whatever the protocol.
     *
     * @throws ConfigException if a file is unusable
     */
    public SSLContext jdkContext() {
        try {
            return tls.jdkContext();
        } catch (IOException | GeneralSecurityException e) {
            throw new ConfigException("cannot set up TLS: " + e.getMessage());
        }
    }

    /** Returns new parameters with the TLS versions and cipher suites that a socket may use. */
    public SSLParameters jdkParameters() {
        return tls.parameters();
    }

    private boolean usesTls() {
        return protocol.endsWith("SSL");
    }
}
