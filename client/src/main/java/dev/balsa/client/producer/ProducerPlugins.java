package dev.balsa.client.producer;

import dev.balsa.client.SerializationException;
import dev.balsa.client.config.ConfigException;
import dev.balsa.client.config.OptionValues;
import dev.balsa.client.serialization.Serializer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The application's serializers and partitioner, from configuration to close. Thread-safe. */
final class ProducerPlugins<K, V> {
    private static final Logger LOG = LoggerFactory.getLogger(ProducerPlugins.class);

    private final List<AutoCloseable> opened = new ArrayList<>();
    private final AtomicBoolean closed = new AtomicBoolean();
    private final Serializer<? super K> keySerializer;
    private final Serializer<? super V> valueSerializer;
    private final @Nullable Partitioner partitioner;

    /** A null serializer is replaced by the configured one. */
    ProducerPlugins(OptionValues values, @Nullable Serializer<? super K> key, @Nullable Serializer<? super V> value) {
        try {
            keySerializer = open(key, values, ProducerConfig.KEY_SERIALIZER_CLASS_CONFIG, true);
            valueSerializer = open(value, values, ProducerConfig.VALUE_SERIALIZER_CLASS_CONFIG, false);
            partitioner = values.instance(ProducerConfig.PARTITIONER_CLASS_CONFIG, Partitioner.class)
                    .orElse(null);
            if (partitioner != null) {
                opened.add(partitioner);
                partitioner.configure(values.originals());
            }
        } catch (RuntimeException e) {
            close();
            throw e;
        }
    }

    @SuppressWarnings("unchecked") // A configured class cannot be checked against T.
    private <T> Serializer<T> open(@Nullable Serializer<T> given, OptionValues values, String option, boolean isKey) {
        if (given != null) {
            opened.add(given);
            return given;
        }
        Serializer<T> configured = values.instance(option, Serializer.class)
                .orElseThrow(
                        () -> new ConfigException("option " + option + " is missing, and no serializer was given"));
        opened.add(configured);
        configured.configure(values.originals(), isKey);
        return configured;
    }

    byte @Nullable [] serializeKey(ProducerRecord<K, V> record) {
        return serialize(keySerializer, record, record.key(), "key");
    }

    byte @Nullable [] serializeValue(ProducerRecord<K, V> record) {
        return serialize(valueSerializer, record, record.value(), "value");
    }

    private static <T> byte @Nullable [] serialize(
            Serializer<? super T> serializer, ProducerRecord<?, ?> record, @Nullable T data, String description) {
        try {
            return serializer.serialize(record.topic(), record.headers(), data);
        } catch (SerializationException e) {
            throw e;
        } catch (RuntimeException e) {
            throw new SerializationException(
                    "the " + description + " of a record for " + record.topic() + " cannot be serialized: " + e, e);
        }
    }

    /** Returns the custom partitioner, or null. */
    @Nullable
    Partitioner partitioner() {
        return partitioner;
    }

    /** Idempotent. */
    void close() {
        if (closed.getAndSet(true)) {
            return;
        }
        for (AutoCloseable plugin : opened) {
            try {
                plugin.close();
            } catch (Exception e) {
                LOG.warn("Failed to close {}", plugin.getClass().getName(), e);
            }
        }
    }
}
