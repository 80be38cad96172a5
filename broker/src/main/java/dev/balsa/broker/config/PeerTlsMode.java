package dev.balsa.broker.config;

/** The steps by which TLS is turned on between brokers. Brokers at adjacent steps can communicate. */
public enum PeerTlsMode {
    /** Accepts TLS and plaintext, and connects in plaintext. */
    ACCEPT,
    /** Accepts TLS and plaintext, and connects with TLS. */
    PREFER,
    /** Uses only TLS. */
    REQUIRE;

    /** The remedy if one broker uses TLS and the other does not. */
    public static final String REMEDY = "to turn on TLS between running brokers, restart all of them with"
            + " peer.ssl.mode=accept, then with prefer, and then with require";
}
