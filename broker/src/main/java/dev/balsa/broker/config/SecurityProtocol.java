package dev.balsa.broker.config;

import java.util.Optional;
import java.util.stream.Stream;

/** Kafka's four security protocols. On a gRPC listener, SASL stands for a password or token in a header. */
public enum SecurityProtocol {
    PLAINTEXT,
    SSL,
    SASL_PLAINTEXT,
    SASL_SSL;

    public boolean usesTls() {
        return this == SSL || this == SASL_SSL;
    }

    public boolean usesSasl() {
        return this == SASL_PLAINTEXT || this == SASL_SSL;
    }

    static Optional<SecurityProtocol> named(String name) {
        return Stream.of(values())
                .filter(protocol -> protocol.name().equalsIgnoreCase(name))
                .findFirst();
    }

    /** Returns the protocol of a listener that the map does not name, which follows from its other options. */
    public static SecurityProtocol impliedBy(BrokerConfig options) {
        if (options.get(TlsKeys.CERTIFICATE).isEmpty()) {
            return PLAINTEXT;
        }
        return options.get(TlsKeys.METHODS).stream().anyMatch(AuthenticationMethod::usesSasl) ? SASL_SSL : SSL;
    }
}
