package dev.balsa.client.config;

import java.util.Set;

/** Resolves options whose value is an instance, a class or a class name. */
final class ClassOption {
    private static final String KAFKA_SERIALIZATION = "org.apache.kafka.common.serialization.";
    private static final String BALSA_SERIALIZATION = "dev.balsa.client.serialization.";

    /** Types whose Kafka serializer and deserializer have Balsa equivalents. */
    private static final Set<String> SERIALIZED = Set.of(
            "String",
            "ByteArray",
            "ByteBuffer",
            "Short",
            "Integer",
            "Long",
            "Float",
            "Double",
            "UUID",
            "Boolean",
            "Void");

    private static final String KAFKA_ROUND_ROBIN = "org.apache.kafka.clients.producer.RoundRobinPartitioner";
    private static final String BALSA_ROUND_ROBIN = "dev.balsa.client.producer.RoundRobinPartitioner";

    private ClassOption() {}

    static Object instance(String name, Object value, Class<?> of) {
        Object instance = value instanceof CharSequence text
                ? create(name, load(name, text.toString().strip()))
                : value instanceof Class<?> type ? create(name, type) : value;
        if (!of.isInstance(instance)) {
            throw ConfigException.value(name, value, "must be a " + of.getName());
        }
        return instance;
    }

    private static Class<?> load(String name, String className) {
        ClassLoader loader = Thread.currentThread().getContextClassLoader();
        try {
            return Class.forName(
                    toBalsaName(className), true, loader != null ? loader : ClassOption.class.getClassLoader());
        } catch (ClassNotFoundException | LinkageError e) {
            throw ConfigException.value(name, className, "this class cannot be loaded");
        }
    }

    /** Maps Kafka class names to Balsa's, so that existing configuration files work. */
    private static String toBalsaName(String className) {
        if (className.equals(KAFKA_ROUND_ROBIN)) {
            return BALSA_ROUND_ROBIN;
        } else if (!className.startsWith(KAFKA_SERIALIZATION)) {
            return className;
        }
        String simple = className.substring(KAFKA_SERIALIZATION.length());
        String serialized = simple.replaceFirst("(Des|S)erializer$", "");
        return SERIALIZED.contains(serialized) ? BALSA_SERIALIZATION + simple : className;
    }

    private static Object create(String name, Class<?> type) {
        try {
            return type.getDeclaredConstructor().newInstance();
        } catch (ReflectiveOperationException | RuntimeException e) {
            throw ConfigException.value(
                    name, type.getName(), "cannot be instantiated through a public no-argument constructor: " + e);
        }
    }
}
