package dev.balsa.log;

import dev.balsa.log.DataDirectory.Identity;
import dev.balsa.log.io.FileIo;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * All data directories of one broker, locked. The set is fixed at format time and recorded in each directory: a broker
 * that started without one would recreate its replicas empty and lose their votes.
 */
public final class DirectorySet implements AutoCloseable {
    private static final String REFORMAT_ADVICE =
            " If it is lost, so are its replicas' votes and entries: empty all directories of log.dirs and let the broker join as a new replica.";

    private final List<DataDirectory> directories;

    private DirectorySet(List<DataDirectory> directories) {
        this.directories = directories;
    }

    private record Found(Path path, Identity identity) {}

    /** Validates and locks the directories. A failure changes nothing, and its message includes a remedy. */
    public static DirectorySet open(FileIo io, List<Path> paths) throws IOException {
        List<Found> found = read(io, paths);
        requireOneBroker(found);
        requireComplete(found);
        List<DataDirectory> opened = new ArrayList<>();
        try {
            for (Path path : paths) {
                opened.add(DataDirectory.open(io, path));
            }
        } catch (IOException e) {
            closeAll(opened);
            throw e;
        }
        // Restore the format order; the configuration may list them in any order.
        opened.sort(Comparator.comparingInt(directory ->
                directory.identity().directories().indexOf(directory.identity().directory())));
        return new DirectorySet(List.copyOf(opened));
    }

    private static List<Found> read(FileIo io, List<Path> paths) throws IOException {
        List<Found> found = new ArrayList<>();
        IOException failure = null;
        for (Path path : paths) {
            try {
                found.add(new Found(path, DataDirectory.identityOf(io, path)));
            } catch (IOException e) {
                failure = failure == null ? e : failure;
            }
        }
        if (failure == null) {
            return found;
        }
        if (found.isEmpty()) {
            throw failure;
        }
        throw new IOException(
                failure.getMessage() + " Other directories of log.dirs are formatted (" + names(found)
                        + "), and the set is fixed at format time: put back the one that is missing, or remove this"
                        + " one from log.dirs if it was never part of the set." + REFORMAT_ADVICE,
                failure);
    }

    private static String names(List<Found> found) {
        return String.join(
                ", ",
                found.stream().map(candidate -> candidate.path().toString()).toList());
    }

    private static void requireOneBroker(List<Found> found) throws IOException {
        Found first = found.getFirst();
        Map<UUID, Path> pathsById = new HashMap<>();
        for (Found candidate : found) {
            Path duplicate = pathsById.put(candidate.identity().directory(), candidate.path());
            if (!candidate.identity().isSameBroker(first.identity())) {
                throw new IOException(
                        candidate.path() + " was formatted for " + owner(candidate.identity()) + ", but " + first.path()
                                + " for " + owner(first.identity())
                                + ". List only directories in log.dirs that were formatted together.");
            }
            if (duplicate != null) {
                throw new IOException(duplicate + " and " + candidate.path()
                        + " are the same data directory, or one is a copy of the other. List it once; a copy must "
                        + "never be used.");
            }
        }
    }

    private static void requireComplete(List<Found> found) throws IOException {
        Found first = found.getFirst();
        List<UUID> expected = first.identity().directories();
        List<UUID> missing = new ArrayList<>(expected);
        for (Found candidate : found) {
            missing.remove(candidate.identity().directory());
            if (!candidate.identity().directories().equals(expected)) {
                throw new IOException(
                        candidate.path() + " and " + first.path()
                                + " were not formatted together. List only directories in log.dirs that were formatted together.");
            }
        }
        if (!missing.isEmpty()) {
            throw new IOException("This broker has " + expected.size() + " data directories, and "
                    + (expected.size() - missing.size()) + " of them are configured (" + names(found)
                    + "). The missing one has directory.id=" + missing.getFirst()
                    + " in its balsa.properties. Add it to log.dirs, or mount its disk: starting without it "
                    + "would lose its replicas' votes." + REFORMAT_ADVICE);
        }
    }

    private static String owner(Identity identity) {
        return "broker " + identity.brokerId() + " of cluster " + identity.clusterId() + ", incarnation "
                + identity.incarnation();
    }

    /** The first directory's identity; all directories share its broker and cluster ids. */
    public Identity identity() {
        return directories.getFirst().identity();
    }

    /** The paths in format order, regardless of configuration order. The first holds the metadata group. */
    public List<Path> paths() {
        return directories.stream().map(DataDirectory::path).toList();
    }

    @Override
    public void close() throws IOException {
        closeAll(directories);
    }

    private static void closeAll(List<DataDirectory> directories) throws IOException {
        IOException failure = null;
        for (DataDirectory directory : directories) {
            try {
                directory.close();
            } catch (IOException e) {
                failure = failure == null ? e : failure;
            }
        }
        if (failure != null) {
            throw failure;
        }
    }
}
