package dev.balsa.broker.config;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import org.jspecify.annotations.Nullable;

/**
 * Maps the subject of a certificate to a user name, with the syntax and meaning of Kafka's
 * {@code ssl.principal.mapping.rules} (KIP-371). Immutable.
 */
public final class PrincipalRules {
    private static final String FIELD = "((?:[^/\\\\]|\\\\.)*+)/";

    /** As in Kafka, an empty rule is skipped. */
    private static final Pattern NEXT_RULE =
            Pattern.compile("\\G\\s*(?:(DEFAULT)|RULE:" + FIELD + FIELD + "([LU]?))?\\s*(?:,|$)");

    private static final Pattern GROUP_REFERENCE = Pattern.compile("\\\\.|\\$(\\d)");
    /** An escaped character, or a reference to a group. */
    private static final Pattern TEMPLATE_PART = Pattern.compile("\\\\(.)|\\$(?:\\d|\\{\\w+})");

    private record Rule(Pattern pattern, String replacement, String letterCase) {
        String apply(String subject) {
            return inCase(pattern.matcher(subject).replaceAll(replacement));
        }

        /** Takes the text before the first reference to a group, and that after the last. */
        NameRange names() {
            String[] literals = TEMPLATE_PART
                    .matcher(replacement)
                    .replaceAll(part -> part.group(1) == null ? "\0" : "$1")
                    .split("\0", -1);
            return new NameRange(inCase(literals[0]), inCase(literals[literals.length - 1]));
        }

        private String inCase(String name) {
            return switch (letterCase) {
                case "L" -> name.toLowerCase(Locale.ROOT);
                case "U" -> name.toUpperCase(Locale.ROOT);
                default -> name;
            };
        }
    }

    private final String text;
    private final List<Rule> rules;

    private PrincipalRules(String text, List<Rule> rules) {
        this.text = text;
        this.rules = List.copyOf(rules);
    }

    /** @throws IllegalArgumentException if a rule is malformed */
    public static PrincipalRules parse(String text) {
        List<Rule> rules = new ArrayList<>();
        Matcher next = NEXT_RULE.matcher(text);
        for (int position = 0; position < text.length(); position = next.end()) {
            if (!next.find()) {
                throw new IllegalArgumentException("'"
                        + text.substring(position).strip() + "' is neither DEFAULT nor RULE:pattern/replacement/[LU]");
            }
            if (next.group(1) != null) {
                rules.add(rule("(?s).*", "$0", ""));
            } else if (next.group(2) != null) {
                rules.add(rule(next.group(2), next.group(3), next.group(4)));
            }
        }
        return new PrincipalRules(text, rules);
    }

    private static Rule rule(String expression, String replacement, String letterCase) {
        try {
            Pattern pattern = Pattern.compile(expression);
            int groups = pattern.matcher("").groupCount();
            // A reference to a group that the pattern lacks stands for itself.
            String template = GROUP_REFERENCE.matcher(replacement).replaceAll(found -> {
                boolean isLiteral = found.group(1) != null && Integer.parseInt(found.group(1)) > groups;
                return Matcher.quoteReplacement((isLiteral ? "\\" : "") + found.group());
            });
            // Java checks a replacement only at a match, which the empty alternative forces.
            var _ = Pattern.compile("|" + expression).matcher("").replaceAll(template);
            return new Rule(pattern, template, letterCase);
        } catch (IllegalArgumentException e) {
            String cause = e instanceof PatternSyntaxException syntax ? syntax.getDescription() : e.getMessage();
            throw new IllegalArgumentException("RULE:" + expression + "/" + replacement + "/ is invalid: " + cause, e);
        }
    }

    /**
     * Applies the first rule that matches the whole subject; empty if none does.
     *
     * @param subject in the form of RFC 2253
     */
    public Optional<String> userName(String subject) {
        return rules.stream()
                .filter(rule -> rule.pattern().matcher(subject).matches())
                .findFirst()
                .map(rule -> rule.apply(subject));
    }

    /** Returns the names that each rule can give; empty if no certificate can get one. */
    public List<NameRange> names() {
        return rules.stream()
                .filter(rule -> !rule.replacement().isBlank())
                .map(Rule::names)
                .toList();
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof PrincipalRules that && text.equals(that.text);
    }

    @Override
    public int hashCode() {
        return text.hashCode();
    }

    @Override
    public String toString() {
        return text;
    }
}
