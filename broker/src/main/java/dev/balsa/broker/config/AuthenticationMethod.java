package dev.balsa.broker.config;

/** The ways in which a client may establish its identity. */
public enum AuthenticationMethod {
    /** A TLS client certificate, whose common name is the user. */
    CERTIFICATE,
    /** A user name and password, checked against the SCRAM credentials in the metadata log. */
    PASSWORD,
    /** A signed JSON Web Token (RFC 7519). */
    JWT,
    /** No credentials at all. */
    ANONYMOUS;

    /** Whether the client sends a secret, which a Kafka client does in a SASL exchange. */
    public boolean usesSasl() {
        return this == PASSWORD || this == JWT;
    }
}
