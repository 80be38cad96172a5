package dev.balsa.cli.doctor;

import dev.balsa.client.net.ClientSecurity;
import dev.balsa.common.net.ChannelSecurity;
import java.util.Map;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;

/**
 * The options of the client whose view is checked.
 *
 * @param tls has the client's CAs and certificate, even if {@code security} is plaintext
 * @param saslMechanism empty if unset
 * @param isSingleAddress whether a gRPC client sends everything to its bootstrap addresses
 * @param timeoutMs of each wait for the network
 */
record ClientSettings(
        ChannelSecurity security,
        SSLContext tls,
        Supplier<SSLParameters> tlsParameters,
        String saslMechanism,
        boolean isSingleAddress,
        int timeoutMs) {

    static final String SINGLE_ADDRESS = "single.address";

    static ClientSettings of(Map<String, String> options, int timeoutMs) {
        ClientSecurity client = ClientSecurity.parse(options);
        // Whether SCRAM is possible depends on the protocol of the listener, which is not known yet.
        return new ClientSettings(
                client.load(),
                client.jdkContext(),
                client::jdkParameters,
                client.mechanism(),
                Boolean.parseBoolean(options.get(SINGLE_ADDRESS)),
                timeoutMs);
    }

    boolean reliesOnScram() {
        return saslMechanism.startsWith("SCRAM");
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
