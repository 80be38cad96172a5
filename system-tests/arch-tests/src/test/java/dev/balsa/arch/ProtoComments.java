package dev.balsa.arch;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads the leading comments of a {@code .proto} file, which compiled descriptors lack. */
final class ProtoComments {
    private static final Pattern SCOPE = Pattern.compile("(service|message|enum|oneof) (\\w+) \\{}?");
    private static final Pattern MEMBER = Pattern.compile("(?<=^rpc )\\w+|\\w+(?= = \\d)");

    private ProtoComments() {}

    /** Returns the comment of each declaration, possibly empty, by full name. */
    static Map<String, String> read(Path file, String packageName) throws IOException {
        Map<String, String> comments = new HashMap<>();
        Deque<String> scopes = new ArrayDeque<>(List.of(packageName));
        List<String> pending = new ArrayList<>();
        for (String line : Files.readAllLines(file).stream().map(String::strip).toList()) {
            if (line.startsWith("//")) {
                pending.add(line.substring(2).strip());
                continue;
            }
            Matcher scope = SCOPE.matcher(line);
            Matcher member = MEMBER.matcher(line);
            if (scope.matches()) {
                String name = scopes.peek() + "." + scope.group(2);
                comments.put(name, String.join("\n", pending));
                scopes.push(scope.group(1).equals("oneof") ? scopes.peek() : name);
            } else if (member.find()) {
                comments.put(scopes.peek() + "." + member.group(), String.join("\n", pending));
            }
            if (line.endsWith("}")) {
                scopes.pop();
            }
            pending.clear();
        }
        return comments;
    }
}
