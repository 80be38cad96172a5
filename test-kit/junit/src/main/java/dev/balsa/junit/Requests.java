package dev.balsa.junit;

/**
 * Selects the client requests that a {@link Rule} hits, on all brokers and both listeners. Immutable.
 *
 * <pre>{@code
 * balsa.loseResponse(produce().topic("orders").skip(2));
 * }</pre>
 */
public final class Requests {
    private final Json fields;

    private Requests(Json fields) {
        this.fields = fields;
    }

    /** Selects writes of records. */
    public static Requests produce() {
        return on("produce");
    }

    /** Selects reads of records. */
    public static Requests fetch() {
        return on("fetch");
    }

    /** Selects offset commits, including those in transactions. */
    public static Requests commit() {
        return on("commit");
    }

    /** Selects requests to join a group. */
    public static Requests join() {
        return on("join");
    }

    /** Selects the heartbeats of group members. */
    public static Requests heartbeat() {
        return on("heartbeat");
    }

    /** Selects commits and aborts of transactions. */
    public static Requests endTransaction() {
        return on("end_transaction");
    }

    /** Selects requests for the records of a queue. */
    public static Requests receive() {
        return on("receive");
    }

    /** Selects requests that accept, release or reject records of a queue. */
    public static Requests acknowledge() {
        return on("acknowledge");
    }

    /** Selects metadata requests. */
    public static Requests metadata() {
        return on("metadata");
    }

    /** Matches only requests for this topic. */
    public Requests topic(String topic) {
        return with("topic", topic);
    }

    /** Matches only requests for this group. */
    public Requests group(String group) {
        return with("group", group);
    }

    /** Matches only requests of clients with this {@code client.id}. */
    public Requests clientId(String clientId) {
        return with("client_id", clientId);
    }

    /** Matches only requests with this {@code transactional.id}. */
    public Requests transactionalId(String transactionalId) {
        return with("transactional_id", transactionalId);
    }

    /** Spares the first matching requests. The default is 0. */
    public Requests skip(int count) {
        return with("skip", count);
    }

    /** Hits this many requests. The default is 1. */
    public Requests times(int count) {
        return with("times", count);
    }

    /** Hits every matching request until the rule is closed. */
    public Requests always() {
        return with("times", "always");
    }

    /** Sets whether a request takes effect before the fault. The default is true only for {@link Balsa#delay}. */
    public Requests applied(boolean isApplied) {
        return with("applied", isApplied);
    }

    Json fields() {
        return fields;
    }

    private static Requests on(String operation) {
        return new Requests(Json.of("on", operation));
    }

    private Requests with(String name, Object value) {
        return new Requests(fields.with(name, value));
    }

    @Override
    public String toString() {
        return fields.toString();
    }
}
