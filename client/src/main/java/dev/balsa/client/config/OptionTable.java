package dev.balsa.client.config;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The option definitions of one client type, in documentation order. */
public final class OptionTable {
    private final Map<String, Option> options = new LinkedHashMap<>();
    private final List<UnsupportedOption> unsupported;

    public OptionTable(List<Option> options) {
        this(options, List.of());
    }

    /** @param unsupported Kafka options that are recognized but not implemented */
    public OptionTable(List<Option> options, List<UnsupportedOption> unsupported) {
        this.unsupported = List.copyOf(unsupported);
        for (Option option : options) {
            if (this.options.put(option.name(), option) != null) {
                throw new IllegalArgumentException("option " + option.name() + " is defined twice");
            }
        }
    }

    public List<Option> options() {
        return List.copyOf(options.values());
    }

    /**
     * Validates a configuration and applies defaults. Unknown keys only produce warnings, so that files written for
     * other clients work; see {@link UnsupportedOption} for the exceptions.
     *
     * @throws ConfigException naming the option, its value and the valid values
     */
    public OptionValues read(Map<?, ?> given) {
        Map<String, Object> values = new LinkedHashMap<>();
        List<String> warnings = new ArrayList<>();
        given.forEach((key, value) -> {
            String name = String.valueOf(key);
            Option option = options.get(name);
            if (option == null) {
                handleUnknown(name, value, warnings);
            } else if (value == null) {
                throw new ConfigException("option " + name + " is null; leave it out to get its default");
            } else {
                values.put(name, parse(option, value, warnings));
            }
        });
        List<String> set = List.copyOf(values.keySet());
        for (Option option : options.values()) {
            applyDefault(option, values);
        }
        return new OptionValues(values, set, warnings);
    }

    private static void applyDefault(Option option, Map<String, Object> values) {
        if (values.containsKey(option.name())) {
            return;
        }
        String defaultValue = option.defaultValue();
        if (defaultValue != null) {
            values.put(option.name(), parse(option, defaultValue, new ArrayList<>()));
        } else if (option.required()) {
            throw new ConfigException("option " + option.name() + " is missing: " + option.doc());
        }
    }

    private static Object parse(Option option, Object value, List<String> warnings) {
        if (option.type() instanceof Option.Type.Text text) {
            return text(option, value, text.nonEmpty());
        } else if (option.type() instanceof Option.Type.Range range) {
            return integer(option, value, range);
        } else if (option.type() instanceof Option.Type.Flag) {
            return flag(option, value);
        } else if (option.type() instanceof Option.Type.Choice choice) {
            return choice(option, value, choice.words());
        } else if (option.type() instanceof Option.Type.TextList) {
            return list(option, value, warnings);
        } else if (option.type() instanceof Option.Type.Instance instance) {
            return ClassOption.instance(option.name(), value, instance.of());
        }
        throw new IllegalStateException("type of option " + option.name());
    }

    private static String text(Option option, Object value, boolean nonEmpty) {
        String text = String.valueOf(value).strip();
        if (nonEmpty && text.isEmpty()) {
            throw ConfigException.value(option.name(), value, "must not be empty");
        }
        return text;
    }

    private static Long integer(Option option, Object value, Option.Type.Range range) {
        long number;
        try {
            number = Long.parseLong(String.valueOf(value).strip());
        } catch (NumberFormatException e) {
            throw ConfigException.value(option.name(), value, "must be a whole number");
        }
        if (number < range.min() || number > range.max()) {
            throw ConfigException.value(option.name(), value, "must be between " + range.min() + " and " + range.max());
        }
        return number;
    }

    private static Boolean flag(Option option, Object value) {
        return switch (String.valueOf(value).strip().toLowerCase(Locale.ROOT)) {
            case "true" -> true;
            case "false" -> false;
            default -> throw ConfigException.value(option.name(), value, "must be true or false");
        };
    }

    private static String choice(Option option, Object value, List<String> words) {
        String word = String.valueOf(value).strip().toLowerCase(Locale.ROOT);
        if (!words.contains(word)) {
            throw ConfigException.value(option.name(), value, "must be one of " + String.join(", ", words));
        }
        return word;
    }

    private static List<String> list(Option option, Object value, List<String> warnings) {
        List<String> list = new ArrayList<>();
        Iterable<?> parts = value instanceof Iterable<?> many
                ? many
                : List.of(String.valueOf(value).split(",", -1));
        for (Object part : parts) {
            String text = String.valueOf(part).strip();
            if (list.contains(text)) {
                warnings.add("option " + option.name() + " names " + text + " twice");
            } else if (!text.isEmpty()) {
                list.add(text);
            }
        }
        if (list.isEmpty()) {
            throw ConfigException.value(option.name(), value, "must not be empty");
        }
        return List.copyOf(list);
    }

    private void handleUnknown(String name, @Nullable Object value, List<String> warnings) {
        for (UnsupportedOption option : unsupported) {
            if (option.matches(name)) {
                if (value != null && option.isHarmless(value)) {
                    return;
                } else if (option.rejected()) {
                    throw ConfigException.value(name, value, option.explanation());
                }
                warnings.add("option " + name + " has no effect: " + option.explanation());
                return;
            }
        }
        warnings.add(warning(name));
    }

    private String warning(String name) {
        String nearest = nearest(name);
        return "option " + name + " is unknown and ignored"
                + (nearest == null ? "" : "; did you mean " + nearest + "?");
    }

    /** Returns the closest known name by edit distance, or null if a typo is unlikely. */
    private @Nullable String nearest(String name) {
        String best = null;
        int fewest = Math.max(1, name.length() / 4) + 1;
        for (String candidate : options.keySet()) {
            int edits = lacksLastWord(name, candidate) ? 1 : editDistance(name, candidate);
            if (edits < fewest) {
                fewest = edits;
                best = candidate;
            }
        }
        return best;
    }

    /** Matches, for example, {@code linger} against {@code linger.ms}. */
    private static boolean lacksLastWord(String name, String candidate) {
        return candidate.startsWith(name + ".") && candidate.lastIndexOf('.') == name.length();
    }

    private static int editDistance(String one, String other) {
        int[] row = new int[other.length() + 1];
        for (int j = 0; j < row.length; j++) {
            row[j] = j;
        }
        for (int i = 1; i <= one.length(); i++) {
            int diagonal = row[0];
            row[0] = i;
            for (int j = 1; j < row.length; j++) {
                int swap = diagonal + (one.charAt(i - 1) == other.charAt(j - 1) ? 0 : 1);
                diagonal = row[j];
                row[j] = Math.min(swap, Math.min(row[j], row[j - 1]) + 1);
            }
        }
        return row[other.length()];
    }
}
