package dev.balsa.client.producer;

import dev.balsa.client.config.ConfigException;
import dev.balsa.client.config.OptionValues;
import dev.balsa.client.net.BootstrapServers;
import dev.balsa.common.compression.CompressionLevels;
import dev.balsa.common.record.CompressionType;
import dev.balsa.common.record.RecordBatch;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import org.slf4j.Logger;

/**
 * The validated producer configuration. Times are in milliseconds, sizes in bytes.
 *
 * @param transactionalId empty without transactions
 */
record ProducerSettings(
        List<String> bootstrap,
        String clientId,
        Acks acks,
        long bufferBytes,
        long maxBlockMs,
        CompressionType compression,
        CompressionLevels levels,
        boolean idempotent,
        int maxInFlight,
        int retries,
        BackoffRange retryBackoff,
        BackoffRange reconnectBackoff,
        long deliveryTimeoutMs,
        long requestTimeoutMs,
        int batchBytes,
        long lingerMs,
        int maxRequestBytes,
        boolean ignoreKeys,
        boolean adaptive,
        long availabilityTimeoutMs,
        long metadataMaxAgeMs,
        long metadataMaxIdleMs,
        boolean rebootstrap,
        String transactionalId,
        int transactionTimeoutMs) {
    /** More in-flight requests would exceed the broker's deduplication window. */
    private static final int MAX_IDEMPOTENT_IN_FLIGHT = 5;

    private static final int MAX_TRANSACTIONAL_ID_BYTES = 249;

    /** Durations are capped at about 24 days so that deadline arithmetic cannot overflow. */
    private static final long FOREVER_MS = Integer.MAX_VALUE;

    /** Initial and maximum backoff. */
    record BackoffRange(long initialMs, long maxMs) {}

    static ProducerSettings of(OptionValues values, Logger log) {
        checkNames(values);
        Acks acks = Acks.ofOption(values.text(ProducerConfig.ACKS_CONFIG));
        String transactionalId = transactionalId(values, acks);
        int maxRequestBytes = atMost(values, ProducerConfig.MAX_REQUEST_SIZE_CONFIG, RecordBatch.MAX_BYTES, log);
        return new ProducerSettings(
                BootstrapServers.checkAll(
                        ProducerConfig.BOOTSTRAP_SERVERS_CONFIG, values.list(ProducerConfig.BOOTSTRAP_SERVERS_CONFIG)),
                values.text(ProducerConfig.CLIENT_ID_CONFIG),
                acks,
                values.longValue(ProducerConfig.BUFFER_MEMORY_CONFIG),
                timeMs(values, ProducerConfig.MAX_BLOCK_MS_CONFIG),
                CompressionType.valueOf(
                        values.text(ProducerConfig.COMPRESSION_TYPE_CONFIG).toUpperCase(Locale.ROOT)),
                levels(values),
                idempotence(values, acks, log),
                values.intValue(ProducerConfig.MAX_IN_FLIGHT_REQUESTS_PER_CONNECTION),
                values.intValue(ProducerConfig.RETRIES_CONFIG),
                retryBackoff(values, log),
                reconnectBackoff(values, log),
                deliveryTimeout(values, log),
                Math.max(1, values.longValue(ProducerConfig.REQUEST_TIMEOUT_MS_CONFIG)),
                Math.max(1, atMost(values, ProducerConfig.BATCH_SIZE_CONFIG, maxRequestBytes, log)),
                timeMs(values, ProducerConfig.LINGER_MS_CONFIG),
                maxRequestBytes,
                values.flag(ProducerConfig.PARTITIONER_IGNORE_KEYS_CONFIG),
                values.flag(ProducerConfig.PARTITIONER_ADAPTIVE_PARTITIONING_ENABLE_CONFIG),
                timeMs(values, ProducerConfig.PARTITIONER_AVAILABILITY_TIMEOUT_MS_CONFIG),
                timeMs(values, ProducerConfig.METADATA_MAX_AGE_CONFIG),
                timeMs(values, ProducerConfig.METADATA_MAX_IDLE_CONFIG),
                values.text(ProducerConfig.METADATA_RECOVERY_STRATEGY_CONFIG).equals(ProducerConfig.REBOOTSTRAP),
                transactionalId,
                values.intValue(ProducerConfig.TRANSACTION_TIMEOUT_CONFIG));
    }

    boolean transactional() {
        return !transactionalId.isEmpty();
    }

    private static String transactionalId(OptionValues values, Acks acks) {
        if (!values.isSet(ProducerConfig.TRANSACTIONAL_ID_CONFIG)) {
            return "";
        }
        String id = values.text(ProducerConfig.TRANSACTIONAL_ID_CONFIG);
        int inFlight = values.intValue(ProducerConfig.MAX_IN_FLIGHT_REQUESTS_PER_CONNECTION);
        if (id.isEmpty()
                || id.getBytes(StandardCharsets.UTF_8).length > MAX_TRANSACTIONAL_ID_BYTES
                || id.chars().anyMatch(Character::isISOControl)) {
            throw new ConfigException("option " + ProducerConfig.TRANSACTIONAL_ID_CONFIG + " must have 1 to "
                    + MAX_TRANSACTIONAL_ID_BYTES + " bytes and no control characters");
        } else if (acks != Acks.QUORUM) {
            throw transactionConflict(ProducerConfig.ACKS_CONFIG, values.text(ProducerConfig.ACKS_CONFIG), "all");
        } else if (!values.flag(ProducerConfig.ENABLE_IDEMPOTENCE_CONFIG)) {
            throw transactionConflict(ProducerConfig.ENABLE_IDEMPOTENCE_CONFIG, false, "true");
        } else if (values.intValue(ProducerConfig.RETRIES_CONFIG) == 0) {
            throw transactionConflict(ProducerConfig.RETRIES_CONFIG, 0, "more than 0");
        } else if (inFlight > MAX_IDEMPOTENT_IN_FLIGHT) {
            throw transactionConflict(
                    ProducerConfig.MAX_IN_FLIGHT_REQUESTS_PER_CONNECTION,
                    inFlight,
                    "at most " + MAX_IDEMPOTENT_IN_FLIGHT);
        }
        return id;
    }

    private static ConfigException transactionConflict(String option, Object value, String required) {
        return new ConfigException("option " + option + " = " + value + ": must be " + required + " with "
                + ProducerConfig.TRANSACTIONAL_ID_CONFIG + "; remove one of the two options");
    }

    private static long timeMs(OptionValues values, String name) {
        return Math.min(FOREVER_MS, values.longValue(name));
    }

    private static int atMost(OptionValues values, String name, int limit, Logger log) {
        int given = values.intValue(name);
        if (given > limit && values.isSet(name)) {
            log.warn("{} = {} exceeds the request size limit; using {}", name, given, limit);
        }
        return Math.min(limit, given);
    }

    private static void checkNames(OptionValues values) {
        String lookup = values.text(ProducerConfig.CLIENT_DNS_LOOKUP_CONFIG);
        if (lookup.equals(ProducerConfig.CANONICAL_BOOTSTRAP)) {
            throw new ConfigException("option " + ProducerConfig.CLIENT_DNS_LOOKUP_CONFIG + " = " + lookup
                    + ": canonical names are only needed for Kerberos, which is not supported; remove the option");
        }
    }

    private static CompressionLevels levels(OptionValues values) {
        int gzip = values.intValue(ProducerConfig.COMPRESSION_GZIP_LEVEL_CONFIG);
        if (gzip == 0) {
            throw new ConfigException(
                    "option " + ProducerConfig.COMPRESSION_GZIP_LEVEL_CONFIG + " = 0: must be -1 or between 1 and 9");
        }
        return new CompressionLevels(
                gzip,
                values.intValue(ProducerConfig.COMPRESSION_LZ4_LEVEL_CONFIG),
                values.intValue(ProducerConfig.COMPRESSION_ZSTD_LEVEL_CONFIG));
    }

    /** As in Kafka (KIP-679), weaker acks or no retries disable idempotence unless it was requested explicitly. */
    private static boolean idempotence(OptionValues values, Acks acks, Logger log) {
        if (!values.flag(ProducerConfig.ENABLE_IDEMPOTENCE_CONFIG)) {
            return false;
        }
        boolean retries = values.intValue(ProducerConfig.RETRIES_CONFIG) > 0;
        if (!values.isSet(ProducerConfig.ENABLE_IDEMPOTENCE_CONFIG) && (acks != Acks.QUORUM || !retries)) {
            log.warn(
                    "Idempotence is disabled because {}, so records may be written twice; set enable.idempotence=false"
                            + " to confirm this",
                    retries ? "acks is not all" : "retries is 0");
            return false;
        }
        int inFlight = values.intValue(ProducerConfig.MAX_IN_FLIGHT_REQUESTS_PER_CONNECTION);
        if (inFlight > MAX_IDEMPOTENT_IN_FLIGHT) {
            throw conflict(
                    ProducerConfig.MAX_IN_FLIGHT_REQUESTS_PER_CONNECTION,
                    inFlight,
                    "must be at most " + MAX_IDEMPOTENT_IN_FLIGHT);
        } else if (acks != Acks.QUORUM) {
            throw conflict(ProducerConfig.ACKS_CONFIG, values.text(ProducerConfig.ACKS_CONFIG), "must be all");
        } else if (!retries) {
            throw conflict(ProducerConfig.RETRIES_CONFIG, 0, "must be more than 0");
        }
        return true;
    }

    private static ConfigException conflict(String option, Object value, String rule) {
        return new ConfigException("option " + option + " = " + value + ": " + rule + " with "
                + ProducerConfig.ENABLE_IDEMPOTENCE_CONFIG + " = true, which is the default; set "
                + ProducerConfig.ENABLE_IDEMPOTENCE_CONFIG
                + " = false if retries may write records twice and out of order");
    }

    private static long deliveryTimeout(OptionValues values, Logger log) {
        long givenMs = values.longValue(ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG);
        long minMs = timeMs(values, ProducerConfig.LINGER_MS_CONFIG)
                + values.longValue(ProducerConfig.REQUEST_TIMEOUT_MS_CONFIG);
        if (givenMs >= minMs) {
            return givenMs;
        }
        if (values.isSet(ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG)) {
            throw new ConfigException("option " + ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG + " = " + givenMs
                    + ": must be at least " + ProducerConfig.LINGER_MS_CONFIG + " + "
                    + ProducerConfig.REQUEST_TIMEOUT_MS_CONFIG
                    + " = " + minMs);
        }
        log.warn(
                "{} is raised to {} = linger.ms + request.timeout.ms",
                ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG,
                minMs);
        return minMs;
    }

    private static BackoffRange retryBackoff(OptionValues values, Logger log) {
        long initialMs = timeMs(values, ProducerConfig.RETRY_BACKOFF_MS_CONFIG);
        long maxMs = timeMs(values, ProducerConfig.RETRY_BACKOFF_MAX_MS_CONFIG);
        if (initialMs > maxMs) {
            log.warn(
                    "{} is larger than {}; using a constant backoff of {} ms",
                    ProducerConfig.RETRY_BACKOFF_MS_CONFIG,
                    ProducerConfig.RETRY_BACKOFF_MAX_MS_CONFIG,
                    maxMs);
        }
        return new BackoffRange(initialMs, maxMs);
    }

    private static BackoffRange reconnectBackoff(OptionValues values, Logger log) {
        long initialMs = timeMs(values, ProducerConfig.RECONNECT_BACKOFF_MS_CONFIG);
        long maxMs = timeMs(values, ProducerConfig.RECONNECT_BACKOFF_MAX_MS_CONFIG);
        boolean constant = values.isSet(ProducerConfig.RECONNECT_BACKOFF_MS_CONFIG)
                && !values.isSet(ProducerConfig.RECONNECT_BACKOFF_MAX_MS_CONFIG);
        if (constant) {
            log.warn(
                    "{} is set without {}; using a constant backoff of {} ms",
                    ProducerConfig.RECONNECT_BACKOFF_MS_CONFIG,
                    ProducerConfig.RECONNECT_BACKOFF_MAX_MS_CONFIG,
                    initialMs);
        }
        return new BackoffRange(initialMs, constant ? initialMs : maxMs);
    }
}
