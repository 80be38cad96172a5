package dev.balsa.broker.metadata;

import dev.balsa.proto.internal.v1.ConfigsChanged;

/**
 * The owner of options that can be changed at run time.
 *
 * @param name a topic, a group, a broker id, or empty for all brokers
 */
public record ConfigScope(Type type, String name) implements Comparable<ConfigScope> {
    public static final ConfigScope CLUSTER = new ConfigScope(Type.BROKER, "");

    /** The metadata log stores these names. */
    public enum Type {
        TOPIC,
        BROKER,
        GROUP
    }

    public static ConfigScope topic(String name) {
        return new ConfigScope(Type.TOPIC, name);
    }

    public static ConfigScope broker(int id) {
        return new ConfigScope(Type.BROKER, Integer.toString(id));
    }

    public static ConfigScope group(String name) {
        return new ConfigScope(Type.GROUP, name);
    }

    @Override
    public int compareTo(ConfigScope other) {
        return type == other.type ? name.compareTo(other.name) : type.compareTo(other.type);
    }

    /** @throws IllegalArgumentException if the type is unknown */
    public static ConfigScope of(ConfigsChanged message) {
        return new ConfigScope(Type.valueOf(message.getType()), message.getName());
    }
}
