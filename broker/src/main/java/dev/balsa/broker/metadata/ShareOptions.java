package dev.balsa.broker.metadata;

import dev.balsa.broker.config.GroupOptions;
import dev.balsa.common.config.ConfigKey;
import dev.balsa.common.config.ConfigType;
import java.util.Comparator;
import java.util.Objects;

/** Resolves the options of share groups from the metadata alone, so that all brokers apply the same values. */
public final class ShareOptions {
    private ShareOptions() {}

    /** @param option a group option that has a default */
    public static <T> T get(MetadataImage image, String group, ConfigKey<T> option) {
        String own = image.configs(ConfigScope.group(group)).get(option.name());
        return option.parse(own == null ? byDefault(image, option) : own);
    }

    /** If the brokers' files disagree, the largest value applies: one file must not make records drop sooner. */
    private static String byDefault(MetadataImage image, ConfigKey<?> option) {
        String builtIn = Objects.requireNonNull(option.defaultText());
        // Only numbers can have a broker option for their default.
        if (option.type().kind() != ConfigType.Kind.INT) {
            return builtIn;
        }
        String name = GroupOptions.BROKER_PREFIX + option.name();
        String inFiles = image.brokers().values().stream()
                .filter(broker -> !broker.controllerOnly())
                .map(broker -> broker.topicDefaults().getOrDefault(name, builtIn))
                .max(Comparator.comparingInt(Integer::parseInt))
                .orElse(builtIn);
        return image.configs(ConfigScope.CLUSTER).getOrDefault(name, inFiles);
    }
}
