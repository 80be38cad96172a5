package dev.balsa.system.support;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/** Reads from a broker's log which threads have run its Raft groups. */
public final class LoopThreads {
    private static final Pattern ROLE_CHANGE =
            Pattern.compile("\\[([\\w-]+)] \\w+ - .*g\\d+ replica \\S+ is \\w+ in term");

    private LoopThreads() {}

    /** Returns the sorted names of the threads that have logged the role of a replica. */
    public static List<String> of(Path log) throws IOException {
        return ROLE_CHANGE
                .matcher(Files.readString(log))
                .results()
                .map(match -> match.group(1))
                .distinct()
                .sorted()
                .toList();
    }

    /** A single loop shares the network thread. */
    public static List<String> expected(int loops) {
        return loops == 1 ? List.of("balsa-net-0") : List.of("balsa-loop-0", "balsa-loop-1");
    }
}
