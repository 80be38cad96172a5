package dev.balsa.broker.security.access;

import dev.balsa.broker.error.FailureException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The limits of an entity on each broker, by Kafka's keys. Only the byte rates have an effect. */
public record Quota(QuotaEntity entity, Map<String, Double> values) implements SecurityEntry {
    static final String KEY_PREFIX = "quota/";

    private static final List<String> BYTE_RATES = List.of(Direction.PRODUCE.key(), Direction.FETCH.key());
    private static final List<String> CLIENT_KEYS =
            List.of(Direction.PRODUCE.key(), Direction.FETCH.key(), "request_percentage", "controller_mutation_rate");
    private static final List<String> IP_KEYS = List.of("connection_creation_rate");

    /** Selects one of the byte rates. */
    public enum Direction {
        PRODUCE,
        FETCH;

        public String key() {
            return this == PRODUCE ? "producer_byte_rate" : "consumer_byte_rate";
        }
    }

    public Quota {
        values = Collections.unmodifiableMap(new TreeMap<>(values));
    }

    /** The byte rates of a {@linkplain QuotaEntity#ofPrincipal principal}. A rate of 0 is unset. */
    public Quota(String principal, long produceBytesPerSecond, long fetchBytesPerSecond) {
        this(QuotaEntity.ofPrincipal(principal), rates((double) produceBytesPerSecond, (double) fetchBytesPerSecond));
    }

    private static Map<String, Double> rates(double produce, double fetch) {
        var rates = new TreeMap<>(Map.of(Direction.PRODUCE.key(), produce, Direction.FETCH.key(), fetch));
        rates.values().removeIf(rate -> rate == 0);
        return rates;
    }

    @Override
    public String key() {
        return KEY_PREFIX + entity.key();
    }

    /** Returns 0 if the rate is unset. */
    public long bytesPerSecond(Direction direction) {
        return values.getOrDefault(direction.key(), 0.0).longValue();
    }

    /** @throws FailureException {@code INVALID_REQUEST} */
    public void validate() throws FailureException {
        entity.validate();
        boolean isIp = entity.ip() != null;
        List<String> keys = isIp ? IP_KEYS : CLIENT_KEYS;
        if (!keys.containsAll(values.keySet())) {
            throw Names.invalid("a key of the quota is unknown; for this entity, use " + String.join(", ", keys));
        }
        long max = isIp ? Integer.MAX_VALUE : Long.MAX_VALUE;
        for (Map.Entry<String, Double> entry : values.entrySet()) {
            double value = entry.getValue();
            if (Double.isNaN(value) || value <= 0) {
                throw Names.invalid(
                        entry.getKey() + " must be positive, not " + value + "; remove the key for no limit");
            }
            if ((isIp || BYTE_RATES.contains(entry.getKey())) && (value != Math.rint(value) || value > (double) max)) {
                throw Names.invalid(entry.getKey() + " must be a whole number up to " + max + ", not " + value);
            }
        }
    }
}
