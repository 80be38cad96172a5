package dev.balsa.cli.doctor;

import dev.balsa.client.config.SecurityOptions;
import dev.balsa.client.net.ClientSecurity;
import dev.balsa.common.net.ChannelSecurity;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import javax.net.ssl.SSLContext;

/**
 * The options of the client whose view is checked.
 *
 * @param tls has the client's CAs and certificate, even if {@code security} is plaintext
 * @param saslMechanism empty if unset
 * @param isSingleAddress whether a gRPC client sends everything to its bootstrap addresses
 * @param timeoutMs of each wait for the network
 */
record ClientSettings(
        ChannelSecurity security, SSLContext tls, String saslMechanism, boolean isSingleAddress, int timeoutMs) {

    static final String SINGLE_ADDRESS = "single.address";

    static ClientSettings of(Map<String, String> options, int timeoutMs) {
        // The plural is librdkafka's name of the option.
        String mechanism = options.getOrDefault(SecurityOptions.MECHANISM, options.getOrDefault("sasl.mechanisms", ""))
                .toUpperCase(Locale.ROOT);
        Map<String, String> credentials = new HashMap<>(options);
        if (mechanism.startsWith("SCRAM")) {
            // Whether SCRAM is possible depends on the protocol of the listener, which is not known yet.
            credentials.remove(SecurityOptions.MECHANISM);
        }
        return new ClientSettings(
                ClientSecurity.of(credentials),
                ClientSecurity.jdkContext(options),
                mechanism,
                Boolean.parseBoolean(options.get(SINGLE_ADDRESS)),
                timeoutMs);
    }

    /** Whether only SCRAM keeps the password off the network. */
    boolean reliesOnScram() {
        return saslMechanism.startsWith("SCRAM") && security.authorization() != null && !security.isEncrypted();
    }

    /** Unless it is told to, the check sends no readable password to a Kafka listener. */
    String saslMechanism(String authorization) {
        if (!saslMechanism.isEmpty()) {
            return saslMechanism;
        }
        if (authorization.startsWith("Bearer ")) {
            return "OAUTHBEARER";
        }
        return security.isEncrypted() ? "PLAIN" : "SCRAM-SHA-256";
    }
}
