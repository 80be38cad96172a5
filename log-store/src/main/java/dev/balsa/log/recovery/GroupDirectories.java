package dev.balsa.log.recovery;

import dev.balsa.log.directory.MetaFile;
import dev.balsa.log.directory.StoreLayout;
import dev.balsa.log.io.FileIo;
import dev.balsa.log.io.ParallelIo;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.runtime.GroupDescriptor;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Reconciles {@code topics/} with the groups of all journals of a data directory. No journal can do that alone: a
 * directory that it does not know, or whose group it has dropped, may belong to another journal.
 */
final class GroupDirectories {
    private record Owner(GroupDescriptor descriptor, StoreRecovery journal) {}

    private final FileIo io;
    private final StoreLayout layout;
    private final Map<String, Owner> owners = new TreeMap<>();
    /** Groups that a journal has dropped, and that exist in no other. */
    private final Set<RaftGroupId> dropped = new TreeSet<>();

    private final Set<RaftGroupId> withMetaFile = new TreeSet<>();

    /**
     * Changes nothing on disk.
     *
     * @param journals all journals of the directory, with their catalogs read
     * @throws IOException if a group exists twice, or two groups have the same directory
     */
    GroupDirectories(FileIo io, StoreLayout layout, List<StoreRecovery> journals) throws IOException {
        this.io = io;
        this.layout = layout;
        Map<RaftGroupId, StoreRecovery> alive = new TreeMap<>();
        for (StoreRecovery journal : journals) {
            dropped.addAll(journal.droppedGroups());
            for (GroupDescriptor descriptor : journal.groups()) {
                String name = StoreLayout.directoryName(descriptor.topic(), descriptor.partition());
                StoreRecovery twin = alive.put(descriptor.group(), journal);
                if (twin != null) {
                    throw journal.inconsistency("the replica of " + name + " (" + descriptor.group()
                            + ") also exists in " + layout.journal(twin.number()) + ", so one journal is a stale copy");
                }
                Owner other = owners.put(name, new Owner(descriptor, journal));
                if (other != null) {
                    throw journal.inconsistency("groups " + other.descriptor().group() + " of "
                            + layout.journal(other.journal().number()) + " and " + descriptor.group()
                            + " both own the directory " + name);
                }
            }
        }
        // A partition may leave the broker, and return with the same id to another journal.
        dropped.removeAll(alive.keySet());
    }

    /** Moves aside the directories that belong to no group, and returns their new paths. */
    List<Path> moveOrphans(ParallelIo threads) throws IOException {
        io.createDirectories(layout.topics());
        List<String> names = io.list(layout.topics());
        List<Optional<GroupDescriptor>> metas = threads.map(
                names,
                name -> Optional.ofNullable(MetaFile.read(io, layout.topics().resolve(name))));
        List<Path> orphans = new ArrayList<>();
        for (int i = 0; i < names.size(); i++) {
            Owner owner = owners.get(names.get(i));
            Path directory = layout.topics().resolve(names.get(i));
            GroupDescriptor meta = metas.get(i).orElse(null);
            if (owner == null && meta != null && dropped.contains(meta.group())) {
                continue;
            }
            if (owner == null || !belongsTo(owner, meta)) {
                orphans.add(StoreLayout.moveAside(io, directory, layout.orphans()));
            } else if (meta != null) {
                withMetaFile.add(meta.group());
            }
        }
        return orphans;
    }

    /** An unreadable meta file does not contradict the journal; one that names another group does. */
    private static boolean belongsTo(Owner owner, @Nullable GroupDescriptor meta) {
        return meta == null || meta.equals(owner.descriptor());
    }

    /** Whether {@link #moveOrphans} found a valid meta file of the group. */
    boolean hasMetaFile(RaftGroupId group) {
        return withMetaFile.contains(group);
    }

    /**
     * Completes deletions that a crash interrupted. Call only after all journals are resumed: until then a drop record
     * may exist only in the page cache, and a power cut would revive the group without its files.
     */
    void finishDrops() throws IOException {
        List<String> names = dropped.isEmpty() ? List.of() : io.list(layout.topics());
        for (String name : names) {
            Path directory = layout.topics().resolve(name);
            GroupDescriptor meta = MetaFile.read(io, directory);
            if (meta != null && dropped.contains(meta.group())) {
                layout.removeDirectory(io, directory, meta.group());
            }
        }
        for (String name : io.list(layout.dropped())) {
            StoreLayout.deleteDirectory(io, layout.dropped().resolve(name));
        }
    }
}
