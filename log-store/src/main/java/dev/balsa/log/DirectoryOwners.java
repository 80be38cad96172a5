package dev.balsa.log;

import dev.balsa.raft.runtime.GroupDescriptor;
import java.io.IOException;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Maps directory names to groups, since two groups with one name would overwrite each other's segments. */
final class DirectoryOwners {
    private final Map<String, ReplicaLog> byDirectory = new HashMap<>();

    DirectoryOwners(Collection<ReplicaLog> groups) {
        for (ReplicaLog group : groups) {
            byDirectory.put(directory(group.descriptor()), group);
        }
    }

    /**
     * @param existing the group with the same id, if any
     * @throws IOException if its descriptor differs, or another group owns the directory
     */
    void requireFree(GroupDescriptor descriptor, @Nullable ReplicaLog existing) throws IOException {
        if (existing != null && !existing.descriptor().equals(descriptor)) {
            throw new IOException(
                    descriptor.group() + " already exists as " + existing.descriptor() + ", not as " + descriptor);
        }
        ReplicaLog owner = byDirectory.get(directory(descriptor));
        if (owner != null && owner != existing) {
            throw new IOException("the directory " + directory(descriptor) + " belongs to "
                    + owner.descriptor().group() + "; drop that group before " + descriptor.group() + " is created");
        }
    }

    private static String directory(GroupDescriptor descriptor) {
        return StoreLayout.directoryName(descriptor.topic(), descriptor.partition());
    }
}
