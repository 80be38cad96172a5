package dev.balsa.client.net;

import dev.balsa.client.config.ConfigException;
import dev.balsa.client.config.OptionTable;
import dev.balsa.client.config.OptionValues;
import dev.balsa.client.config.SecurityOptions;
import dev.balsa.common.net.ChannelSecurity;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Applies the {@link SecurityOptions}. */
public final class ClientSecurity {
    private static final Logger LOG = LoggerFactory.getLogger(ClientSecurity.class);
    private static final OptionTable TABLE = new OptionTable(SecurityOptions.KEYS, SecurityOptions.UNSUPPORTED);

    private ClientSecurity() {}

    /**
     * Reads the security options of a client configuration, and ignores the others.
     *
     * @throws ConfigException if the options conflict, or a file is unusable
     */
    public static ChannelSecurity of(Map<?, ?> options) {
        OptionValues values = TABLE.read(options);
        String protocol = values.text(SecurityOptions.SECURITY_PROTOCOL);
        try {
            if (protocol.equals("SASL_SSL")) {
                return new ChannelSecurity(new ClientTls(values).context(), ClientCredentials.of(values));
            }
            if (protocol.equals("SASL_PLAINTEXT")) {
                // An application that was ported from Kafka relies on SCRAM to keep its password off the network.
                if (values.text(SecurityOptions.MECHANISM).startsWith("SCRAM")) {
                    throw new ConfigException("gRPC has no SCRAM exchange, so SASL_PLAINTEXT would send the password"
                            + " unencrypted; use SASL_SSL, or accept that with sasl.mechanism=PLAIN");
                }
                return new ChannelSecurity(null, ClientCredentials.of(values));
            }
            warnIfSet(
                    values,
                    protocol,
                    List.of(SecurityOptions.USERNAME, SecurityOptions.JAAS_CONFIG, SecurityOptions.TOKEN_FILE));
            if (protocol.equals("SSL")) {
                return new ChannelSecurity(new ClientTls(values).context(), null);
            }
            warnIfSet(values, protocol, List.of(SecurityOptions.CA_LOCATION, SecurityOptions.TRUSTSTORE_LOCATION));
            return ChannelSecurity.PLAINTEXT;
        } catch (IOException e) {
            throw new ConfigException("cannot set up security.protocol=" + protocol + ": " + e.getMessage());
        }
    }

    /**
     * Returns the CAs and the certificate of a client configuration for use with sockets, whatever its protocol.
     *
     * @throws ConfigException if the options conflict, or a file is unusable
     */
    public static SSLContext jdkContext(Map<?, ?> options) {
        try {
            return new ClientTls(TABLE.read(options)).jdkContext();
        } catch (IOException | GeneralSecurityException e) {
            throw new ConfigException("cannot set up TLS: " + e.getMessage());
        }
    }

    private static void warnIfSet(OptionValues values, String protocol, List<String> names) {
        names.stream()
                .filter(name -> !values.text(name).isEmpty())
                .forEach(name -> LOG.warn("option {} has no effect with security.protocol={}", name, protocol));
    }
}
