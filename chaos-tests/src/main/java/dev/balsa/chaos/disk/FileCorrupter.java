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
    private final boolean aimsAtLargeFiles;

    /**
     * @param aimsAtLargeFiles whether to choose files in proportion to their size, and to delete the index of every
     *     other segment with a flipped bit, so that the broker must scan all of it
     */
    public FileCorrupter(Path directory, long seed, boolean aimsAtLargeFiles) {
        this.aimsAtLargeFiles = aimsAtLargeFiles;
        this.directory = directory;
        this.random = new SplittableRandom(seed);
    }

    /** Flips random bits in log files and returns a description of each flip. */
    public List<String> flipBits(int flips) throws IOException {
        List<Path> files = files();
        List<String> done = new ArrayList<>();
        for (int i = 0; i < flips && !files.isEmpty(); i++) {
            Path file = pick(files);
            try (RandomAccessFile open = new RandomAccessFile(file.toFile(), "rw")) {
                long at = random.nextLong(open.length());
                open.seek(at);
                int old = open.read();
                open.seek(at);
                open.write(old ^ 1 << random.nextInt(8));
                done.add(directory.relativize(file) + " at " + at);
            }
            String name = file.getFileName().toString();
            if (aimsAtLargeFiles && name.endsWith(".log") && random.nextBoolean()) {
                Files.deleteIfExists(file.resolveSibling(name.replace(".log", ".idx")));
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
        Path file = pick(files);
        try (RandomAccessFile open = new RandomAccessFile(file.toFile(), "rw")) {
            long kept = Math.max(0, open.length() - sizeBytes);
            open.setLength(kept);
            return List.of(directory.relativize(file) + " to " + kept);
        }
    }

    private Path pick(List<Path> files) {
        if (!aimsAtLargeFiles) {
            return files.get(random.nextInt(files.size()));
        }
        long position = random.nextLong(
                files.stream().mapToLong(file -> file.toFile().length()).sum());
        for (Path file : files) {
            position -= file.toFile().length();
            if (position < 0) {
                return file;
            }
        }
        return files.getLast();
    }

    /** Returns the segment and journal files, excluding files derived from them. */
    private List<Path> files() throws IOException {
        try (Stream<Path> all = Files.walk(directory)) {
            return all.filter(Files::isRegularFile)
                    .filter(file -> file.getFileName().toString().endsWith(".log")
                            || String.valueOf(file.getParent()).matches(".*/journal(-[0-9]+)?"))
                    .filter(file -> file.toFile().length() > 0)
                    .sorted(Comparator.comparing(Path::toString))
                    .toList();
        }
    }
}
