package dev.balsa.client.producer;

import dev.balsa.client.config.ConfigException;
import dev.balsa.client.config.OptionValues;
import dev.balsa.client.net.BootstrapServers;
import dev.balsa.common.compression.CompressionLevels;
import dev.balsa.common.record.CompressionType;
import java.util.List;
import java.util.Locale;
import org.slf4j.Logger;

/** The validated producer configuration. Times are in milliseconds, sizes in bytes. */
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
        boolean rebootstrap) {
    /** More in-flight requests would exceed the broker's deduplication window. */
    private static final int MAX_IDEMPOTENT_IN_FLIGHT = 5;

    /** The largest batch that brokers accept. */
    private static final int MAX_BATCH_BYTES = 8 << 20;

    /** Durations are capped at about 24 days so that deadline arithmetic cannot overflow. */
    private static final long FOREVER_MS = Integer.MAX_VALUE;

    /** Initial and maximum backoff. */
    record BackoffRange(long initialMs, long maxMs) {}

    static ProducerSettings of(OptionValues values, Logger log) {
        checkNames(values);
        Acks acks = Acks.ofOption(values.text(ProducerOptions.ACKS));
        int maxRequestBytes = atMost(values, ProducerOptions.MAX_REQUEST_SIZE, MAX_BATCH_BYTES, log);
        return new ProducerSettings(
                BootstrapServers.checkAll(
                        ProducerOptions.BOOTSTRAP_SERVERS, values.list(ProducerOptions.BOOTSTRAP_SERVERS)),
                values.text(ProducerOptions.CLIENT_ID),
                acks,
                values.longValue(ProducerOptions.BUFFER_MEMORY),
                timeMs(values, ProducerOptions.MAX_BLOCK_MS),
                CompressionType.valueOf(
                        values.text(ProducerOptions.COMPRESSION_TYPE).toUpperCase(Locale.ROOT)),
                levels(values),
                idempotence(values, acks),
                values.intValue(ProducerOptions.MAX_IN_FLIGHT),
                values.intValue(ProducerOptions.RETRIES),
                retryBackoff(values, log),
                reconnectBackoff(values, log),
                deliveryTimeout(values, log),
                Math.max(1, values.longValue(ProducerOptions.REQUEST_TIMEOUT_MS)),
                Math.max(1, atMost(values, ProducerOptions.BATCH_SIZE, maxRequestBytes, log)),
                timeMs(values, ProducerOptions.LINGER_MS),
                maxRequestBytes,
                values.flag(ProducerOptions.PARTITIONER_IGNORE_KEYS),
                values.flag(ProducerOptions.PARTITIONER_ADAPTIVE),
                timeMs(values, ProducerOptions.PARTITIONER_AVAILABILITY_TIMEOUT_MS),
                timeMs(values, ProducerOptions.METADATA_MAX_AGE_MS),
                timeMs(values, ProducerOptions.METADATA_MAX_IDLE_MS),
                values.text(ProducerOptions.METADATA_RECOVERY_STRATEGY).equals(ProducerOptions.REBOOTSTRAP));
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
        if (values.isSet(ProducerOptions.TRANSACTIONAL_ID)) {
            throw new ConfigException("option " + ProducerOptions.TRANSACTIONAL_ID + " = "
                    + values.text(ProducerOptions.TRANSACTIONAL_ID)
                    + ": this client has no transactions; leave it out to write without them");
        }
        String lookup = values.text(ProducerOptions.CLIENT_DNS_LOOKUP);
        if (lookup.equals(ProducerOptions.CANONICAL_BOOTSTRAP)) {
            throw new ConfigException("option " + ProducerOptions.CLIENT_DNS_LOOKUP + " = " + lookup
                    + ": canonical names are only needed for Kerberos, which is not supported; remove the option");
        }
    }

    private static CompressionLevels levels(OptionValues values) {
        int gzip = values.intValue(ProducerOptions.COMPRESSION_GZIP_LEVEL);
        if (gzip == 0) {
            throw new ConfigException(
                    "option " + ProducerOptions.COMPRESSION_GZIP_LEVEL + " = 0: must be -1 or between 1 and 9");
        }
        return new CompressionLevels(
                gzip,
                values.intValue(ProducerOptions.COMPRESSION_LZ4_LEVEL),
                values.intValue(ProducerOptions.COMPRESSION_ZSTD_LEVEL));
    }

    /** Conflicting options are errors: idempotence must be disabled explicitly. */
    private static boolean idempotence(OptionValues values, Acks acks) {
        if (!values.flag(ProducerOptions.ENABLE_IDEMPOTENCE)) {
            return false;
        }
        int inFlight = values.intValue(ProducerOptions.MAX_IN_FLIGHT);
        if (inFlight > MAX_IDEMPOTENT_IN_FLIGHT) {
            throw conflict(ProducerOptions.MAX_IN_FLIGHT, inFlight, "must be at most " + MAX_IDEMPOTENT_IN_FLIGHT);
        } else if (acks != Acks.QUORUM) {
            throw conflict(ProducerOptions.ACKS, values.text(ProducerOptions.ACKS), "must be all");
        } else if (values.intValue(ProducerOptions.RETRIES) == 0) {
            throw conflict(ProducerOptions.RETRIES, 0, "must be more than 0");
        }
        return true;
    }

    private static ConfigException conflict(String option, Object value, String rule) {
        return new ConfigException("option " + option + " = " + value + ": " + rule + " with "
                + ProducerOptions.ENABLE_IDEMPOTENCE + " = true, which is the default; set "
                + ProducerOptions.ENABLE_IDEMPOTENCE + " = false if retries may write records twice and out of order");
    }

    private static long deliveryTimeout(OptionValues values, Logger log) {
        long givenMs = values.longValue(ProducerOptions.DELIVERY_TIMEOUT_MS);
        long minMs = timeMs(values, ProducerOptions.LINGER_MS) + values.longValue(ProducerOptions.REQUEST_TIMEOUT_MS);
        if (givenMs >= minMs) {
            return givenMs;
        }
        if (values.isSet(ProducerOptions.DELIVERY_TIMEOUT_MS)) {
            throw new ConfigException("option " + ProducerOptions.DELIVERY_TIMEOUT_MS + " = " + givenMs
                    + ": must be at least " + ProducerOptions.LINGER_MS + " + " + ProducerOptions.REQUEST_TIMEOUT_MS
                    + " = " + minMs);
        }
        log.warn("{} is raised to {} = linger.ms + request.timeout.ms", ProducerOptions.DELIVERY_TIMEOUT_MS, minMs);
        return minMs;
    }

    private static BackoffRange retryBackoff(OptionValues values, Logger log) {
        long initialMs = timeMs(values, ProducerOptions.RETRY_BACKOFF_MS);
        long maxMs = timeMs(values, ProducerOptions.RETRY_BACKOFF_MAX_MS);
        if (initialMs > maxMs) {
            log.warn(
                    "{} is larger than {}; using a constant backoff of {} ms",
                    ProducerOptions.RETRY_BACKOFF_MS,
                    ProducerOptions.RETRY_BACKOFF_MAX_MS,
                    maxMs);
        }
        return new BackoffRange(initialMs, maxMs);
    }

    private static BackoffRange reconnectBackoff(OptionValues values, Logger log) {
        long initialMs = timeMs(values, ProducerOptions.RECONNECT_BACKOFF_MS);
        long maxMs = timeMs(values, ProducerOptions.RECONNECT_BACKOFF_MAX_MS);
        boolean constant = values.isSet(ProducerOptions.RECONNECT_BACKOFF_MS)
                && !values.isSet(ProducerOptions.RECONNECT_BACKOFF_MAX_MS);
        if (constant) {
            log.warn(
                    "{} is set without {}; using a constant backoff of {} ms",
                    ProducerOptions.RECONNECT_BACKOFF_MS,
                    ProducerOptions.RECONNECT_BACKOFF_MAX_MS,
                    initialMs);
        }
        return new BackoffRange(initialMs, constant ? initialMs : maxMs);
    }
}
