package dev.balsa.kafka.protocol;

/** The library that a client has named in ApiVersions (KIP-511). Event loop only. */
public final class ClientSoftware {
    private static final int MAX_NAME_CHARS = 100;

    private String name = "";
    private boolean isJava;
    private boolean isLibrdkafka;

    private ClientSoftware() {}

    public static ClientSoftware of(KafkaConnection connection) {
        return connection.state(ClientSoftware.class, ClientSoftware::new);
    }

    /** Returns an empty string if the client has named none. */
    public String name() {
        return name;
    }

    public void setName(String name) {
        this.name = name.substring(0, Math.min(name.length(), MAX_NAME_CHARS));
        isJava = name.equals("apache-kafka-java");
        // Programs that embed librdkafka may give it their own name.
        isLibrdkafka = name.contains("rdkafka") || name.startsWith("confluent-kafka-") || name.equals("ClickHouse");
    }

    /** Whether its correlation ids keep growing across connections to a coordinator, which the protocol leaves open. */
    public boolean ordersRequests() {
        return isJava || isLibrdkafka;
    }

    /** Whether its producer is known to raise its epoch and continue after {@code UNKNOWN_PRODUCER_ID}. */
    public boolean recoversFromUnknownProducer() {
        return isJava;
    }

    /** Whether it is told to repeat an OffsetFetch by a disconnect, which is a compatibility measure. */
    public boolean repeatsOffsetFetchByDisconnect() {
        return isLibrdkafka;
    }

    /** Whether a short heartbeat interval is harmless. librdkafka also uses the interval as the heartbeat's timeout. */
    public boolean toleratesShortHeartbeatInterval() {
        return isJava;
    }
}
