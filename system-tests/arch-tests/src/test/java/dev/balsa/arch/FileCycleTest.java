package dev.balsa.arch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.arch.SourceTree.Source;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The files of the Python and TypeScript libraries import each other without a cycle. Imports of types and imports
 * inside functions count too. The libraries refer to their own files by relative imports.
 */
class FileCycleTest {
    private static final Pattern SCRIPT_IMPORT = Pattern.compile("(?:from |import[ (])'(\\.[^']*)\\.js'");
    private static final Pattern PYTHON_IMPORT = Pattern.compile("(?m)^ *from (\\.+)([\\w.]*) import (\\([^)]*\\)|.*)");

    private static final List<Source> SOURCES = SourceTree.text();

    @ParameterizedTest
    @ValueSource(strings = {"client/python/balsa", "client/typescript/src", "test-kit/python", "test-kit/node"})
    void filesHaveNoCycle(String library) {
        Map<Path, Set<Path>> imports = imports(
                SOURCES.stream().filter(source -> source.isUnder(library)).toList());
        assertTrue(imports.values().stream().anyMatch(targets -> !targets.isEmpty()), "no import was recognized");
        assertEquals(List.of(), onCycles(imports));
    }

    @Test
    void detectsCyclesOfEachKindOfImport() {
        List<Source> sources = List.of(
                file("ts/a.ts", "import type {", "  B,", "} from './b.js';"),
                file("ts/b.ts", "const a = await import('./a.js');"),
                file("ts/outside.ts", "export { A } from './a.js';"),
                file("py/__init__.py", "from .a import A"),
                file("py/a.py", "def f():", "    from .sub import b as other"),
                file("py/sub/b.py", "from .. import A"),
                file("py/sub/outside.py", "from .. import a"));
        assertEquals(List.of("py/__init__", "py/a", "py/sub/b", "ts/a", "ts/b"), onCycles(imports(sources)));
    }

    private static Source file(String path, String... lines) {
        return new Source(Path.of(path), List.of(lines));
    }

    /** Returns the modules that each module imports. A module is a file's path without the extension. */
    private static Map<Path, Set<Path>> imports(List<Source> sources) {
        List<Source> code = sources.stream()
                .filter(source -> source.name().matches("[\\w-]+\\.(py|ts|js)"))
                .toList();
        Map<Path, Set<Path>> imports = new HashMap<>();
        code.forEach(source -> imports.put(module(source), new HashSet<>()));
        for (Source source : code) {
            Set<Path> targets = imports.get(module(source));
            String text = String.join("\n", source.lines());
            for (Matcher found = SCRIPT_IMPORT.matcher(text); found.find(); ) {
                targets.add(source.path().resolveSibling(found.group(1)).normalize());
            }
            for (Matcher found = PYTHON_IMPORT.matcher(text); found.find(); ) {
                String up = "../".repeat(found.group(1).length() - 1);
                Path from = source.path()
                        .resolveSibling(up + found.group(2).replace('.', '/'))
                        .normalize();
                for (String name :
                        found.group(3).replaceAll("[()]| as \\w+", "").split(",")) {
                    // A name is a module of the package, or else it is defined by the module or package itself.
                    List.of(from.resolve(name.strip()), from, from.resolve("__init__")).stream()
                            .filter(imports::containsKey)
                            .findFirst()
                            .ifPresent(targets::add);
                }
            }
        }
        return imports;
    }

    private static Path module(Source source) {
        return source.path().resolveSibling(source.name().replaceFirst("\\.\\w+$", ""));
    }

    private static List<String> onCycles(Map<Path, Set<Path>> imports) {
        return imports.keySet().stream()
                .filter(module -> reachableFrom(module, imports).contains(module))
                .map(Path::toString)
                .sorted()
                .toList();
    }

    private static Set<Path> reachableFrom(Path start, Map<Path, Set<Path>> imports) {
        Set<Path> reached = new HashSet<>();
        Deque<Path> pending = new ArrayDeque<>(imports.get(start));
        while (!pending.isEmpty()) {
            Path module = pending.pop();
            if (reached.add(module)) {
                pending.addAll(imports.getOrDefault(module, Set.of()));
            }
        }
        return reached;
    }
}
