package dev.balsa.broker.metadata;

import dev.balsa.broker.config.GroupOptions;
import dev.balsa.broker.config.OptionDefinition;
import java.util.Comparator;
import java.util.Objects;

/** Resolves the options of share groups from the metadata alone, so that all brokers apply the same values. */
public final class ShareOptions {
    private ShareOptions() {}

    /** @param option one of {@link GroupOptions} */
    public static String text(MetadataImage image, String group, OptionDefinition option) {
        String own = image.configs(ConfigScope.group(group)).get(option.name());
        return own == null ? byDefault(image, option) : own;
    }

    public static int number(MetadataImage image, String group, OptionDefinition option) {
        return Integer.parseInt(text(image, group, option));
    }

    /** If the brokers' files disagree, the largest value applies: one file must not make records drop sooner. */
    private static String byDefault(MetadataImage image, OptionDefinition option) {
        String builtIn = Objects.requireNonNull(option.defaultText());
        if (!GroupOptions.SHARE_DEFAULTS.contains(option)) {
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
