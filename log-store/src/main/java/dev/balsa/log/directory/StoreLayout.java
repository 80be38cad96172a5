package dev.balsa.log.directory;

import dev.balsa.log.KeptLogs;
import dev.balsa.log.io.FileIo;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.runtime.GroupDescriptor;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.regex.Pattern;

/**
 * The paths within a data directory.
 *
 * <pre>
 * balsa.properties                   directory identity
 * balsa.lock                         held while a broker runs
 * balsa.journals.&lt;count&gt;       the number of journals
 * journal/&lt;20 digits&gt;.journal  the first journal; the others are journal-1/, journal-2/ and so on
 * topics/&lt;topic&gt;-&lt;partition&gt;/  meta file and segments of a group, unless it is empty
 * orphans/                           directories of no known group, and of marked logs; never deleted by Balsa
 * dropped/&lt;group&gt;/             dropped groups pending deletion
 * </pre>
 */
public record StoreLayout(Path root) {

    private static final Pattern TOPIC = Pattern.compile("[a-zA-Z0-9._-]{1,249}");
    private static final int MAX_NAME_BYTES = 255;

    /** @param number from 0 */
    public Path journal(int number) {
        return root.resolve(number == 0 ? "journal" : "journal-" + number);
    }

    public Path topics() {
        return root.resolve("topics");
    }

    public Path orphans() {
        return root.resolve("orphans");
    }

    public Path dropped() {
        return root.resolve("dropped");
    }

    Path droppedGroup(RaftGroupId group) {
        return dropped().resolve(Long.toString(group.value()));
    }

    public Path group(GroupDescriptor descriptor) {
        return topics().resolve(directoryName(descriptor.topic(), descriptor.partition()));
    }

    /**
     * The name of a partition's directory. Also the last line of defence against path traversal.
     *
     * @throws IllegalArgumentException if the topic or partition is invalid
     */
    public static String directoryName(String topic, int partition) {
        if (!TOPIC.matcher(topic).matches() || topic.equals(".") || topic.equals("..")) {
            throw new IllegalArgumentException("illegal topic name " + printable(topic)
                    + ": use 1 to 249 of the characters a-z A-Z 0-9 . _ - and not . or .. alone");
        }
        if (partition < 0) {
            throw new IllegalArgumentException("illegal partition " + partition + " of topic " + topic);
        }
        String name = topic + "-" + partition;
        if (name.getBytes(StandardCharsets.UTF_8).length > MAX_NAME_BYTES) {
            throw new IllegalArgumentException(
                    "the directory name of partition " + partition + " of topic " + topic + " would exceed 255 bytes");
        }
        return name;
    }

    /** Creates a group's directory and meta file, neither durably. */
    public void createDirectory(FileIo io, GroupDescriptor descriptor) throws IOException {
        Path directory = group(descriptor);
        io.createDirectories(directory);
        MetaFile.write(io, directory, descriptor);
    }

    /** Moves a directory that belongs to no group to {@code orphans} and syncs both parents. */
    public static Path moveAside(FileIo io, Path directory, Path orphans) throws IOException {
        io.createDirectories(orphans);
        Path root = orphans.getParent();
        if (root != null) {
            // Sync before the move: if a power cut lost the orphans directory, its contents would be lost too.
            io.syncDirectory(root);
        }
        String name = String.valueOf(directory.getFileName());
        Path target = orphans.resolve(name);
        for (int i = 1; io.exists(target); i++) {
            target = orphans.resolve(name + "~" + i);
        }
        io.rename(directory, target);
        io.syncDirectory(orphans);
        Path parent = directory.getParent();
        if (parent != null) {
            io.syncDirectory(parent);
        }
        return target;
    }

    private static String printable(String text) {
        StringBuilder out = new StringBuilder("\"");
        text.chars()
                .limit(64)
                .forEach(c -> out.append(c < ' ' || c > '~' ? String.format("\\u%04x", c) : String.valueOf((char) c)));
        return out.append(text.length() > 64 ? "...\"" : "\"").toString();
    }

    /** Whether a group's directory has to be kept when the group is dropped. */
    public static boolean isMarked(FileIo io, Path directory) throws IOException {
        return io.exists(directory.resolve(KeptLogs.DIVERGED_MARK))
                || io.exists(directory.resolve(KeptLogs.UNVERIFIED_MARK));
    }

    /** Durably moves a dropped group's directory aside, then deletes it unless it is marked. */
    public void removeDirectory(FileIo io, Path directory, RaftGroupId group) throws IOException {
        if (isMarked(io, directory)) {
            moveAside(io, directory, orphans());
        }
        Path trash = droppedGroup(group);
        io.createDirectories(dropped());
        if (io.exists(directory)) {
            if (io.exists(trash)) {
                deleteDirectory(io, trash);
            }
            io.rename(directory, trash);
            io.syncDirectory(dropped());
            io.syncDirectory(topics());
        }
        if (io.exists(trash)) {
            deleteDirectory(io, trash);
            io.syncDirectory(dropped());
        }
    }

    public static void deleteDirectory(FileIo io, Path directory) throws IOException {
        for (String name : io.list(directory)) {
            io.delete(directory.resolve(name));
        }
        io.delete(directory);
    }
}
