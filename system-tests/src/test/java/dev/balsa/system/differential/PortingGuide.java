package dev.balsa.system.differential;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Applies the tables of {@code docs/guides/porting-from-kafka.md}, so that the tests follow the published advice. */
final class PortingGuide {
    private static final Path FILE = Path.of("../docs/guides/porting-from-kafka.md");
    private static final Pattern NAME_ROW = Pattern.compile(
            "^\\| `(org\\.apache\\.kafka\\.[\\w.*]+)` \\| `(dev\\.balsa\\.[\\w.*]+)` \\|", Pattern.MULTILINE);
    private static final Pattern REASON_ROW =
            Pattern.compile("^\\| `([\\w.]+)` \\| `([A-Z_]+)` \\|", Pattern.MULTILINE);

    private record Rename(String from, String to) {}

    private final String text;

    /** Classes and packages. The first match applies. */
    private final List<Rename> names;

    /** Kafka exceptions that are reasons of {@code BalsaException}. */
    private final List<Rename> reasons;

    PortingGuide() throws IOException {
        text = Files.readString(FILE);
        names = rows(NAME_ROW);
        reasons = rows(REASON_ROW);
    }

    private List<Rename> rows(Pattern row) {
        return row.matcher(text)
                .results()
                .map(match -> new Rename(match.group(1), match.group(2)))
                .toList();
    }

    /** Returns the qualified names of all classes that the guide renames, in both APIs. */
    List<String> classNames() {
        return names.stream()
                .flatMap(name -> Stream.of(name.from(), name.to()))
                .filter(name -> !name.endsWith("*"))
                .toList();
    }

    /** Returns the first column of the table of differences. */
    List<String> differences() {
        return text.lines()
                .dropWhile(line -> !line.equals("| Situation | Kafka | Balsa |"))
                .skip(2)
                .takeWhile(line -> line.startsWith("|"))
                .map(line -> line.substring(1, line.indexOf('|', 1)).strip())
                .toList();
    }

    /** Changes the imports and class names of a Java source file, and nothing else. */
    String port(String source) {
        for (Rename name : names) {
            source = source.replace(
                    "import " + name.from().replace("*", ""),
                    "import " + name.to().replace("*", ""));
        }
        return renameClasses(source);
    }

    /** Translates the exception names in an outcome of Kafka's. */
    String translate(String outcome) {
        for (Rename reason : reasons) {
            outcome = replaceName(outcome, reason.from(), reason.to());
        }
        return renameClasses(outcome);
    }

    private String renameClasses(String text) {
        for (Rename name : names) {
            if (!name.from().endsWith("*")) {
                text = replaceName(text, simpleName(name.from()), simpleName(name.to()));
            }
        }
        return text;
    }

    /** Leaves qualified names alone, such as {@code java.util.concurrent.TimeoutException}. */
    private static String replaceName(String text, String from, String to) {
        return text.replaceAll("(?<![\\w.])" + Pattern.quote(from) + "\\b", Matcher.quoteReplacement(to));
    }

    private static String simpleName(String name) {
        return name.substring(name.lastIndexOf('.') + 1);
    }
}
