package dev.balsa.broker.objectstore;

import dev.balsa.log.io.ObjectStore;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * The manifests that a store lists. A server can end the listing of a folder early and call it complete, so each
 * cluster keeps an {@linkplain ObjectKeys#endOfManifests end marker}, which a complete listing has. The methods block.
 *
 * @param keys of the manifests that have at least one copy, sorted
 * @param omission why manifests may be missing here, with the remedy
 * @param endMarkers the keys of those that were listed
 */
public record ManifestListing(List<String> keys, Optional<String> omission, Set<String> endMarkers) {
    /** Lists the manifests of one cluster. */
    public static ManifestListing ofCluster(ObjectStore store, ObjectKeys cluster) throws IOException {
        return read(store, cluster.clusterId() + "/", cluster);
    }

    /** Lists the manifests of all clusters, which include the given one. */
    public static ManifestListing ofAll(ObjectStore store, ObjectKeys cluster) throws IOException {
        return read(store, "", cluster);
    }

    /** Returns the keys of all manifests of the cluster, or fails if the listing cannot be shown to be complete. */
    public static List<String> complete(ObjectStore store, ObjectKeys cluster) throws IOException {
        ManifestListing listing = ofCluster(store, cluster);
        if (listing.omission.isEmpty() && !listing.endMarkers.contains(cluster.endOfManifests())) {
            markEnd(store, cluster);
            listing = ofCluster(store, cluster);
        }
        if (listing.omission.isPresent() || !listing.endMarkers.contains(cluster.endOfManifests())) {
            throw StorePool.unavailable(listing.omission.orElse(omits(cluster.endOfManifests())));
        }
        return listing.keys;
    }

    /** Writes the end marker unless it exists. */
    public static void markEnd(ObjectStore store, ObjectKeys cluster) throws IOException {
        if (store.head(cluster.endOfManifests()).isEmpty()) {
            store.put(cluster.endOfManifests(), new byte[0]);
        }
    }

    private static ManifestListing read(ObjectStore store, String folder, ObjectKeys cluster) throws IOException {
        ManifestListing listing = readOnce(store, folder, cluster);
        // An end marker may have been written during the listing.
        return listing.omission.isEmpty() ? listing : readOnce(store, folder, cluster);
    }

    private static ManifestListing readOnce(ObjectStore store, String folder, ObjectKeys cluster) throws IOException {
        NavigableSet<String> keys = new TreeSet<>();
        NavigableSet<String> expected = new TreeSet<>(Set.of(cluster.endOfManifests()));
        Set<String> endMarkers = new HashSet<>();
        var originals = new ListingPages(ObjectKeys.MANIFESTS + folder);
        var copies = new ListingPages(ObjectKeys.MANIFEST_COPIES + folder);
        for (ListingPages pages : List.of(originals, copies)) {
            for (ObjectStore.Listed object : StoredObjects.list(store, pages)) {
                String key = object.key();
                String endMarker = ObjectKeys.ofOwner(key).endOfManifests();
                if (key.equals(endMarker)) {
                    endMarkers.add(key);
                } else if (key.matches("[^/]+/[^/]+/[^/]+\\.manifest")) {
                    keys.add(
                            key.startsWith(ObjectKeys.MANIFESTS)
                                    ? key
                                    : ObjectKeys.otherCopy(key).orElseThrow());
                    expected.add(endMarker);
                }
            }
        }
        Optional<String> omission = copies.doubt();
        expected.removeAll(endMarkers);
        for (String endMarker : expected) {
            if (omission.isEmpty() && store.head(endMarker).isPresent()) {
                omission = Optional.of(omits(endMarker));
            }
        }
        return new ManifestListing(List.copyOf(keys), omission, endMarkers);
    }

    private static String omits(String key) {
        return "the object store omits " + key + " from its listing, and so may omit backups too; remove the delete"
                + " markers below " + ObjectKeys.MANIFEST_COPIES + ", or upgrade the server";
    }
}
