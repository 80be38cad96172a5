package dev.balsa.arch;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.arch.SourceTree.Source;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Checks that references to files, headings and tests resolve, and that readers can find every page. */
class DocumentationLinksTest {
    private static final Pattern CODE_BLOCK = Pattern.compile("(?ms)^ *```.*?^ *```");
    private static final Pattern RELATIVE_LINK = Pattern.compile("]\\((?![a-z]+:)([^)\\s]+)");
    private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.*)");
    private static final Pattern PAGE_MENTION = Pattern.compile("\\b(docs/[\\w/-]+\\.md(?:#[\\w-]+)?)");
    private static final Pattern TEST_MENTION = Pattern.compile("`(\\w+Test)`");
    private static final Path README = Path.of("README.md");

    private static final List<Source> SOURCES = SourceTree.text();
    /** The text of each Markdown page, without code blocks. */
    private static final Map<Path, String> PAGES = SOURCES.stream()
            .filter(source -> source.name().endsWith(".md"))
            .collect(Collectors.toUnmodifiableMap(
                    Source::path,
                    source -> CODE_BLOCK
                            .matcher(String.join("\n", source.lines()))
                            .replaceAll("")));

    private record Link(Path file, String fragment) {
        static Link parse(Path page, String target) {
            String[] parts = target.split("#", 2);
            return new Link(
                    parts[0].isEmpty() ? page : page.resolveSibling(parts[0]).normalize(),
                    parts.length == 2 ? parts[1] : "");
        }

        boolean resolves() {
            if (fragment.isEmpty() || !PAGES.containsKey(file)) {
                return Files.exists(SourceTree.ROOT.resolve(file));
            }
            return matches(HEADING, PAGES.get(file)).stream()
                    .map(heading -> heading.toLowerCase(Locale.ROOT)
                            .replaceAll("[^\\w -]", "")
                            .replace(' ', '-'))
                    .anyMatch(fragment::equals);
        }
    }

    @Test
    void relativeLinksResolve() {
        List<String> broken = new ArrayList<>();
        PAGES.forEach((page, text) -> matches(RELATIVE_LINK, text).stream()
                .filter(target -> !Link.parse(page, target).resolves())
                .forEach(target -> broken.add(page + ": " + target)));
        assertEquals(List.of(), broken);
    }

    @Test
    void pagesMentionedInSourcesExist() {
        List<String> broken = new ArrayList<>();
        SOURCES.forEach(source -> matches(PAGE_MENTION, String.join("\n", source.lines())).stream()
                .filter(target -> !Link.parse(README, target).resolves())
                .forEach(target -> broken.add(source.path() + ": " + target)));
        assertEquals(List.of(), broken);
    }

    @Test
    void testsMentionedInPagesExist() {
        Set<String> files = SOURCES.stream().map(Source::name).collect(Collectors.toSet());
        List<String> missing = new ArrayList<>();
        PAGES.forEach((page, text) -> matches(TEST_MENTION, text).stream()
                .filter(test -> !files.contains(test + ".java"))
                .forEach(test -> missing.add(page + ": " + test)));
        assertEquals(List.of(), missing);
    }

    @Test
    void everyPageIsReachableFromTheReadme() {
        Set<Path> unvisited = new HashSet<>(PAGES.keySet());
        visit(README, unvisited);
        unvisited.removeIf(page -> !page.startsWith("docs"));
        assertEquals(Set.of(), unvisited, "Link these pages from docs/README.md or docs/decisions/README.md");
    }

    private static void visit(Path page, Set<Path> unvisited) {
        if (unvisited.remove(page)) {
            matches(RELATIVE_LINK, PAGES.get(page))
                    .forEach(target -> visit(Link.parse(page, target).file(), unvisited));
        }
    }

    private static List<String> matches(Pattern pattern, String text) {
        return pattern.matcher(text).results().map(match -> match.group(1)).toList();
    }
}
