package dev.balsa.kafka.protocol;

/** The library that a client has named in ApiVersions (KIP-511). Event loop only. */
public final class ClientSoftware {
    private boolean isJava;

    private ClientSoftware() {}

    public static ClientSoftware of(KafkaConnection connection) {
        return connection.state(ClientSoftware.class, ClientSoftware::new);
    }

    public void setName(String name) {
        isJava = name.equals("apache-kafka-java");
    }

    /** Whether its producer raises its epoch after {@code UNKNOWN_PRODUCER_ID}. Those of librdkafka and kafkajs can fail for good. */
    public boolean recoversFromUnknownProducer() {
        return isJava;
    }

    /** Whether a short heartbeat interval is harmless. librdkafka also uses the interval as the heartbeat's timeout. */
    public boolean toleratesShortHeartbeatInterval() {
        return isJava;
    }
}
