package dev.balsa.testkit.verdict;

import dev.balsa.broker.api.intercept.InterceptedRequest;

/** Words a remedy in the option names of a client's library. An unknown library gets those of Kafka's Java client. */
enum ClientLibrary {
    JAVA,
    LIBRDKAFKA,
    KAFKAJS,
    PLATFORMATIC,
    BALSA,
    UNKNOWN;

    /** kafkajs sends no name in ApiVersions, but its default client id identifies it. */
    static ClientLibrary of(InterceptedRequest request) {
        String software = request.software();
        if (!request.isKafka()) {
            return BALSA;
        } else if (software.equals("apache-kafka-java")) {
            return JAVA;
        } else if (software.contains("rdkafka") || software.startsWith("confluent-kafka-")) {
            return LIBRDKAFKA;
        } else if (software.contains("platformatic")) {
            return PLATFORMATIC;
        }
        return request.clientId().equals("kafkajs") ? KAFKAJS : UNKNOWN;
    }

    static ClientLibrary ofAssignor(String assignor) {
        return assignor.equals("RoundRobinAssigner") ? KAFKAJS : UNKNOWN;
    }

    /** Whether a retry by the library is known to keep the timestamps of its records. */
    boolean keepsTimestamps() {
        return this == JAVA || this == LIBRDKAFKA || this == BALSA;
    }

    String idempotence() {
        return switch (this) {
            case KAFKAJS, PLATFORMATIC -> "create the producer with idempotent: true, and " + sendInTurn();
            default -> "set enable.idempotence=true and acks=all";
        };
    }

    String acksAll() {
        return this == KAFKAJS || this == PLATFORMATIC ? "send with acks: -1" : "set acks=all";
    }

    /** For a producer whose retries are not safe while other sends are in flight. */
    String sendInTurn() {
        return "wait for each send to a partition before you start the next"
                + (this == KAFKAJS ? ", and give each record a key" : "");
    }

    /** Returns an addition to the remedy for a write that was given up after a change of leader, or an empty string. */
    String afterLeaderChange() {
        String advice = ", write to one partition per send: a send to several can resolve without all its records";
        return switch (this) {
            case KAFKAJS -> ". If the send did resolve" + advice;
            case UNKNOWN -> ". With kafkajs" + advice;
            default -> "";
        };
    }

    String startAtEarliest() {
        return switch (this) {
            case KAFKAJS -> "subscribe with fromBeginning: true";
            case PLATFORMATIC -> "consume with mode: 'committed' and fallbackMode: 'earliest'";
            default -> "set auto.offset.reset=earliest";
        };
    }

    String resumeAtCommit() {
        return this == PLATFORMATIC ? startAtEarliest() : "resume at the committed offset, and do not seek past it";
    }

    String readCommitted() {
        return switch (this) {
            case KAFKAJS -> "create the consumer with readUncommitted: false";
            default -> "set isolation.level=read_committed";
        };
    }

    String commitAfterProcessing() {
        String background =
                "commit an offset only after its records are processed; if they are processed in the background, ";
        return background
                + switch (this) {
                    case LIBRDKAFKA ->
                        "set enable.auto.offset.store=false, and store each offset once its record is processed";
                    case KAFKAJS ->
                        "run with autoCommit: false; if eachBatch can return early, with eachBatchAutoResolve: false";
                    case PLATFORMATIC -> "or buffered in a stream, consume with autocommit: false";
                    default -> "turn off enable.auto.commit";
                };
    }

    String commitOnRevocation() {
        return "commit the processed offsets when partitions are revoked"
                + switch (this) {
                    case JAVA -> " (onPartitionsRevoked)";
                    case LIBRDKAFKA -> " (the rebalance callback, on_revoke in Python)";
                    default -> "";
                };
    }

    String keepPolling() {
        return "catch the error of a commit"
                + (this == JAVA ? " (CommitFailedException, RebalanceInProgressException)" : "")
                + " and keep polling, so that the consumer joins again";
    }
}
