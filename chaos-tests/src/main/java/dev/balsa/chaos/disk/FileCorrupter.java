package dev.balsa.chaos.disk;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/** Corrupts the files of a stopped broker. The same seed corrupts the same positions. */
public final class FileCorrupter {
    private final Path directory;
    private final SplittableRandom random;

    public FileCorrupter(Path directory, long seed) {
        this.directory = directory;
        this.random = new SplittableRandom(seed);
    }

    /** Flips random bits in log files and returns a description of each flip. */
    public List<String> flipBits(int flips) throws IOException {
        List<Path> files = files();
        List<String> done = new ArrayList<>();
        for (int i = 0; i < flips && !files.isEmpty(); i++) {
            Path file = files.get(random.nextInt(files.size()));
            try (RandomAccessFile open = new RandomAccessFile(file.toFile(), "rw")) {
                long at = random.nextLong(open.length());
                open.seek(at);
                int old = open.read();
                open.seek(at);
                open.write(old ^ 1 << random.nextInt(8));
                done.add(directory.relativize(file) + " at " + at);
            }
        }
        return done;
    }

    /** Removes bytes from the end of a random log file. */
    public List<String> truncate(int sizeBytes) throws IOException {
        List<Path> files = files();
        if (files.isEmpty()) {
            return List.of();
        }
        Path file = files.get(random.nextInt(files.size()));
        try (RandomAccessFile open = new RandomAccessFile(file.toFile(), "rw")) {
            long kept = Math.max(0, open.length() - sizeBytes);
            open.setLength(kept);
            return List.of(directory.relativize(file) + " to " + kept);
        }
    }

    /** Returns the segment and journal files, excluding files derived from them. */
    private List<Path> files() throws IOException {
        try (Stream<Path> all = Files.walk(directory)) {
            return all.filter(Files::isRegularFile)
                    .filter(file -> file.getFileName().toString().endsWith(".log")
                            || String.valueOf(file.getParent()).endsWith("journal"))
                    .filter(file -> file.toFile().length() > 0)
                    .sorted(Comparator.comparing(Path::toString))
                    .toList();
        }
    }
}
