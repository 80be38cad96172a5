package dev.balsa.client.consumer;

import dev.balsa.client.IsolationLevel;
import dev.balsa.client.config.ConfigException;
import dev.balsa.client.config.OptionValues;
import dev.balsa.client.group.MemberOptions;
import dev.balsa.client.net.BootstrapServers;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * The validated consumer configuration. Times are in milliseconds, sizes in bytes.
 *
 * @param rack empty to read only from leaders
 * @param member null without a group
 */
record ConsumerSettings(
        List<String> bootstrap,
        boolean rebootstrap,
        String clientId,
        String rack,
        @Nullable MemberOptions member,
        boolean autoCommit,
        int autoCommitIntervalMs,
        int fetchMinBytes,
        int fetchMaxWaitMs,
        int fetchMaxBytes,
        int partitionMaxBytes,
        boolean isPartitionMaxSet,
        OffsetReset reset,
        IsolationLevel isolation,
        boolean checkCrcs,
        long requestTimeoutMs,
        long apiTimeoutMs,
        long retryBackoffMs,
        long retryBackoffMaxMs,
        long metadataMaxAgeMs) {
    /** The maximum fetch wait that brokers accept. */
    private static final int MAX_WAIT_MS = 30_000;

    /** Durations are capped at about 24 days so that deadline arithmetic cannot overflow. */
    private static final long FOREVER_MS = Integer.MAX_VALUE;

    private static final Pattern INSTANCE_ID = Pattern.compile("[a-zA-Z0-9._-]{1,249}");

    /** @param generatedClientId used if {@code client.id} is empty */
    static ConsumerSettings of(OptionValues values, String generatedClientId, Logger log) {
        int waitMs = values.intValue(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG);
        long requestTimeoutMs = values.longValue(ConsumerConfig.REQUEST_TIMEOUT_MS_CONFIG);
        if (waitMs >= requestTimeoutMs) {
            throw invalid(
                    ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG,
                    waitMs,
                    "must be less than " + ConsumerConfig.REQUEST_TIMEOUT_MS_CONFIG + " = " + requestTimeoutMs);
        }
        String lookup = values.text(ConsumerConfig.CLIENT_DNS_LOOKUP_CONFIG);
        if (lookup.equals(ConsumerConfig.CANONICAL_BOOTSTRAP)) {
            throw invalid(
                    ConsumerConfig.CLIENT_DNS_LOOKUP_CONFIG,
                    lookup,
                    "canonical names are only needed for Kerberos, which is not supported; remove the option");
        }
        String clientId = values.text(ConsumerConfig.CLIENT_ID_CONFIG);
        String name = clientId.isEmpty() ? generatedClientId : clientId;
        return new ConsumerSettings(
                BootstrapServers.checkAll(
                        ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG, values.list(ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG)),
                values.text(ConsumerConfig.METADATA_RECOVERY_STRATEGY_CONFIG).equals(ConsumerConfig.REBOOTSTRAP),
                name,
                values.text(ConsumerConfig.CLIENT_RACK_CONFIG),
                member(values, name, log),
                autoCommit(values),
                values.intValue(ConsumerConfig.AUTO_COMMIT_INTERVAL_MS_CONFIG),
                values.intValue(ConsumerConfig.FETCH_MIN_BYTES_CONFIG),
                Math.min(MAX_WAIT_MS, waitMs),
                Math.max(1, values.intValue(ConsumerConfig.FETCH_MAX_BYTES_CONFIG)),
                Math.max(1, values.intValue(ConsumerConfig.MAX_PARTITION_FETCH_BYTES_CONFIG)),
                values.isSet(ConsumerConfig.MAX_PARTITION_FETCH_BYTES_CONFIG),
                OffsetReset.parse(
                        ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, values.text(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG)),
                IsolationLevel.valueOf(
                        values.text(ConsumerConfig.ISOLATION_LEVEL_CONFIG).toUpperCase(Locale.ROOT)),
                values.flag(ConsumerConfig.CHECK_CRCS_CONFIG),
                Math.max(1, requestTimeoutMs),
                values.longValue(ConsumerConfig.DEFAULT_API_TIMEOUT_MS_CONFIG),
                timeMs(values, ConsumerConfig.RETRY_BACKOFF_MS_CONFIG),
                timeMs(values, ConsumerConfig.RETRY_BACKOFF_MAX_MS_CONFIG),
                timeMs(values, ConsumerConfig.METADATA_MAX_AGE_CONFIG));
    }

    /**
     * Returns the bytes to fetch per partition. A broker spends more on a request than on its bytes, so the default
     * grows as long as two fetches of every partition fit into {@code fetch.max.bytes}.
     */
    int partitionFetchBytes(int assignedPartitions) {
        return isPartitionMaxSet
                ? partitionMaxBytes
                : Math.max(partitionMaxBytes, fetchMaxBytes / 2 / assignedPartitions);
    }

    private static @Nullable MemberOptions member(OptionValues values, String clientId, Logger log) {
        int sessionMs = values.intValue(ConsumerConfig.SESSION_TIMEOUT_MS_CONFIG);
        int heartbeatMs = values.intValue(ConsumerConfig.HEARTBEAT_INTERVAL_MS_CONFIG);
        if (heartbeatMs >= sessionMs) {
            throw invalid(
                    ConsumerConfig.HEARTBEAT_INTERVAL_MS_CONFIG,
                    heartbeatMs,
                    "must be less than " + ConsumerConfig.SESSION_TIMEOUT_MS_CONFIG + " = " + sessionMs);
        }
        if (heartbeatMs > sessionMs / 3) {
            log.warn(
                    "{} = {} is more than a third of {} = {}: two lost heartbeats may end the membership",
                    ConsumerConfig.HEARTBEAT_INTERVAL_MS_CONFIG,
                    heartbeatMs,
                    ConsumerConfig.SESSION_TIMEOUT_MS_CONFIG,
                    sessionMs);
        }
        String instanceId = instanceId(values);
        String assignor = assignor(values);
        if (!values.isSet(ConsumerConfig.GROUP_ID_CONFIG)) {
            return null;
        }
        return new MemberOptions(
                values.text(ConsumerConfig.GROUP_ID_CONFIG),
                instanceId,
                sessionMs,
                heartbeatMs,
                values.intValue(ConsumerConfig.MAX_POLL_INTERVAL_MS_CONFIG),
                assignor,
                clientId);
    }

    private static String instanceId(OptionValues values) {
        if (!values.isSet(ConsumerConfig.GROUP_INSTANCE_ID_CONFIG)) {
            return "";
        }
        String id = values.text(ConsumerConfig.GROUP_INSTANCE_ID_CONFIG);
        if (!INSTANCE_ID.matcher(id).matches() || id.equals(".") || id.equals("..")) {
            throw invalid(
                    ConsumerConfig.GROUP_INSTANCE_ID_CONFIG,
                    id,
                    "must be 1 to 249 letters, digits, '.', '_' or '-', and not '.' or '..'");
        }
        return id;
    }

    /** Returns empty if no assignor is configured, leaving the choice to the other members. */
    private static String assignor(OptionValues values) {
        List<String> strategies = values.list(ConsumerConfig.PARTITION_ASSIGNMENT_STRATEGY_CONFIG);
        String first = AssignorNames.first(ConsumerConfig.PARTITION_ASSIGNMENT_STRATEGY_CONFIG, strategies);
        boolean strategy = values.isSet(ConsumerConfig.PARTITION_ASSIGNMENT_STRATEGY_CONFIG);
        if (!values.isSet(ConsumerConfig.GROUP_REMOTE_ASSIGNOR_CONFIG)) {
            return strategy ? first : "";
        }
        String remote = values.text(ConsumerConfig.GROUP_REMOTE_ASSIGNOR_CONFIG);
        if (strategy && !remote.equals(first)) {
            throw invalid(
                    ConsumerConfig.GROUP_REMOTE_ASSIGNOR_CONFIG,
                    remote,
                    "contradicts " + ConsumerConfig.PARTITION_ASSIGNMENT_STRATEGY_CONFIG + " = " + first
                            + "; set one of them only");
        }
        return remote;
    }

    private static boolean autoCommit(OptionValues values) {
        boolean enabled = values.flag(ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG);
        if (values.isSet(ConsumerConfig.GROUP_ID_CONFIG)) {
            return enabled;
        } else if (enabled && values.isSet(ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG)) {
            throw invalid(
                    ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG,
                    true,
                    "needs " + ConsumerConfig.GROUP_ID_CONFIG + ", under which offsets are committed");
        }
        return false;
    }

    private static long timeMs(OptionValues values, String name) {
        return Math.min(FOREVER_MS, values.longValue(name));
    }

    private static ConfigException invalid(String option, Object value, String rule) {
        return new ConfigException("option " + option + " = " + value + ": " + rule);
    }
}
