package dev.balsa.cli;

import dev.balsa.client.BalsaException;
import dev.balsa.client.config.ConfigException;
import dev.balsa.common.error.ErrorReason;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.util.List;
import java.util.regex.Pattern;

/** Maps exceptions to an error message, a remedy and an exit code. */
public final class ErrorMapper {
    private static final String CHECK_HEALTH = "balsa cluster health";

    private record Symptom(Pattern text, String advice) {
        Symptom(String text, String advice) {
            this(Pattern.compile(text), advice);
        }
    }

    /** Most errors of the operating system are a plain IOException, so only the text tells them apart. */
    private static final List<Symptom> SYMPTOMS = List.of(
            new Symptom("Address already in use", "another port, or stop the process that uses it"),
            new Symptom("Too many open files", "a higher open file limit"),
            new Symptom(
                    "OutOfMemoryError|insufficient memory|Could not reserve enough space", "again with more memory"),
            new Symptom(
                    "No space left on device|Disk quota exceeded|File too large|Input/output error|Read-only file system"
                            + "|(Is|Not) a directory|FileNotFoundException|java\\.nio\\.file\\.\\w+Exception",
                    "check the path and the disk"),
            // Last, because a broker's log also has the network errors that it has survived.
            new Symptom(
                    "cannot listen on|UnknownHostException|ConnectException|SocketException|SocketTimeoutException",
                    "check the address and the network"));

    private ErrorMapper() {}

    /**
     * Maps an I/O error by its causes. One that wraps a {@link CommandFailure} is reported as that.
     *
     * @param otherwise the remedy if the causes suggest none
     */
    public static CommandFailure of(IOException problem, String otherwise) {
        StringBuilder causes = new StringBuilder();
        for (Throwable cause = problem; cause != null; cause = cause.getCause()) {
            if (cause instanceof CommandFailure failure) {
                return failure;
            }
            causes.append(cause).append('\n');
        }
        return new CommandFailure(ExitCode.FAILED, message(problem), adviceFor(causes.toString(), otherwise));
    }

    /** Returns the remedy for an error of the operating system or the JVM that the text mentions. */
    public static String adviceFor(String text, String otherwise) {
        return SYMPTOMS.stream()
                .filter(symptom -> symptom.text().matcher(text).find())
                .map(Symptom::advice)
                .findFirst()
                .orElse(otherwise);
    }

    /** @throws RuntimeException the given exception, if it indicates a bug */
    public static CommandFailure of(Exception problem) {
        return switch (problem) {
            case CommandFailure failure -> failure;
            case ConfigException config -> new CommandFailure(ExitCode.USAGE, message(config), "balsa --help");
            case BalsaException error ->
                error.errorReason()
                        .map(reason -> new CommandFailure(exitCode(reason), message(error), advice(reason)))
                        .orElseGet(() -> withoutBrokerReason(error));
            case NoSuchFileException missing ->
                new CommandFailure(ExitCode.NOT_FOUND, "no such file: " + missing.getMessage(), "check the path");
            case AccessDeniedException denied ->
                new CommandFailure(
                        ExitCode.FAILED,
                        "permission denied: " + denied.getMessage(),
                        "check the owner and mode of the path");
            case IOException io -> of(io, "again after correcting this cause");
            case RuntimeException bug -> throw bug;
            default -> new CommandFailure(ExitCode.FAILED, message(problem), "balsa --help");
        };
    }

    /** The code is the client's own or the name of a gRPC status. */
    private static CommandFailure withoutBrokerReason(BalsaException error) {
        String message = message(error);
        return switch (error.reason()) {
            case "UNREACHABLE", "UNAVAILABLE" ->
                new CommandFailure(ExitCode.UNAVAILABLE, message, "balsa up, or another --bootstrap");
            case "DEADLINE_EXCEEDED", "TIMEOUT" -> new CommandFailure(ExitCode.UNAVAILABLE, message, CHECK_HEALTH);
            case "UNIMPLEMENTED" -> new CommandFailure(ExitCode.FAILED, message, "again after upgrading every broker");
            default -> new CommandFailure(ExitCode.FAILED, message, CHECK_HEALTH);
        };
    }

    private static int exitCode(ErrorReason reason) {
        return switch (reason) {
            case TOPIC_EXISTS,
                    BACKUP_IN_PROGRESS,
                    CLUSTER_NOT_EMPTY,
                    MIRROR_READ_ONLY,
                    NOT_A_MIRROR,
                    TOO_FEW_BROKERS,
                    QUORUM_AT_RISK,
                    WRONG_CLUSTER,
                    PRODUCER_FENCED,
                    GROUP_NOT_EMPTY,
                    GROUP_SUBSCRIBED_TO_TOPIC -> ExitCode.CONFLICT;
            case INVALID_NAME,
                    INVALID_PARTITIONS,
                    INVALID_REPLICATION_FACTOR,
                    INVALID_REPLICA_ASSIGNMENT,
                    INVALID_CONFIG,
                    OFFSET_OUT_OF_RANGE,
                    INVALID_GROUP_ID,
                    INVALID_TRANSACTIONAL_ID,
                    INVALID_TRANSACTION_TIMEOUT,
                    INVALID_REQUEST -> ExitCode.USAGE;
            case NO_LEADER,
                    NOT_LEADER,
                    QUORUM_LOST,
                    COMMIT_TIMEOUT,
                    SHUTTING_DOWN,
                    LEADERSHIP_LOST,
                    OBJECT_STORE_UNAVAILABLE -> ExitCode.UNAVAILABLE;
            default -> reason.code() == ErrorReason.Code.NOT_FOUND ? ExitCode.NOT_FOUND : ExitCode.FAILED;
        };
    }

    private static String advice(ErrorReason reason) {
        return switch (reason) {
            case UNKNOWN_TOPIC, UNKNOWN_PARTITION -> "balsa topic list";
            case UNKNOWN_GROUP -> "balsa group list, or balsa queue list";
            case UNKNOWN_USER -> "balsa user list";
            case TOPIC_AUTHORIZATION_FAILED,
                    GROUP_AUTHORIZATION_FAILED,
                    TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
                    CLUSTER_AUTHORIZATION_FAILED -> "balsa user whoami, and as an administrator balsa acl list";
            case UNKNOWN_BROKER -> "balsa cluster status";
            case GROUP_NOT_EMPTY, GROUP_SUBSCRIBED_TO_TOPIC -> "balsa group describe, and stop its members";
            case UNKNOWN_TRANSACTIONAL_ID, INVALID_TRANSACTIONAL_ID -> "balsa transaction list";
            case PRODUCER_FENCED -> "a transactional id that no other producer uses";
            case INVALID_TRANSACTION_TIMEOUT ->
                "a lower -X transaction.timeout.ms=MS, or a higher broker option transaction.max.timeout.ms";
            case TRANSACTION_ABORTED ->
                "again; if the transaction timed out, with a higher -X transaction.timeout.ms=MS";
            case TOPIC_EXISTS -> "another name, or balsa topic describe";
            case TOO_FEW_BROKERS, INVALID_REPLICATION_FACTOR ->
                "a lower --replication-factor, or more brokers (balsa cluster status)";
            case INVALID_NAME -> "letters, digits, dot, underscore and hyphen, at most 249 of them";
            case INVALID_PARTITIONS -> "a partition count within this limit; balsa topic list shows the current counts";
            case INVALID_CONFIG ->
                "balsa config describe --all with --topic, --group or --broker, which shows the options and their values";
            case INVALID_RECORD -> "--key-separator, if the topic is compacted";
            case POLICY_VIOLATION -> "balsa topic describe, which shows the cleanup.policy";
            case OFFSET_OUT_OF_RANGE -> "balsa topic offsets";
            case RECORD_TOO_LARGE -> "smaller records, or a higher topic option max.message.bytes";
            case UNSUPPORTED_VERSION ->
                "brokers of a version that supports this; after an upgrade, raise the level with balsa cluster features";
            case OBJECT_STORE_NOT_CONFIGURED ->
                "balsa cluster health; every node needs the same object.store.url, with valid credentials";
            case OBJECT_STORE_UNAVAILABLE -> "again once the brokers can reach the object store";
            case OBJECT_CORRUPT ->
                "put the object back from a copy of the store, or use a backup that passes balsa backup verify;"
                        + " balsa backup restore --partial restores what survives";
            case MIRROR_READ_ONLY, NOT_A_MIRROR -> "balsa mirror status";
            case BACKUP_NOT_FOUND -> "balsa backup list";
            case BACKUP_IN_PROGRESS -> "balsa backup status --wait, and then again";
            case CLUSTER_NOT_EMPTY -> "a new cluster, or --topic TOPIC --as NEW_NAME to restore one topic";
            case WRONG_CLUSTER -> "another --bootstrap";
            case CREDENTIALS_MISSING -> "--cert FILE, --user NAME, --token-file FILE or --profile FILE";
            case CREDENTIALS_INVALID, TOO_MANY_FAILED_LOGINS -> "again with the correct credentials";
            case CREDENTIALS_EXPIRED -> "again with a new certificate or token";
            case TLS_REQUIRED -> "--ca FILE, or a --profile FILE that sets security.protocol";
            case TLS_HANDSHAKE_FAILED ->
                "another --ca FILE or --bootstrap; for a broker without TLS, -X security.protocol=PLAINTEXT or SASL_PLAINTEXT";
            default -> CHECK_HEALTH;
        };
    }

    private static String message(Exception problem) {
        String message = problem.getMessage();
        return message == null ? problem.getClass().getSimpleName() : message;
    }
}
