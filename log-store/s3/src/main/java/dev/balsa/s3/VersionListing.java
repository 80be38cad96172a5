package dev.balsa.s3;

import dev.balsa.log.io.ObjectStore;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.DeleteMarkerEntry;
import software.amazon.awssdk.services.s3.model.ListObjectVersionsResponse;
import software.amazon.awssdk.services.s3.model.ObjectVersion;

/**
 * Finds the objects of a versioned bucket with ListObjectVersions: the current ones, or those of an earlier time.
 * Unlike ListObjectsV2 on SeaweedFS 4.18, that request is not ended early by delete markers. The methods block.
 *
 * @param asOf null for the current versions
 */
record VersionListing(S3Client s3, String bucket, @Nullable Instant asOf) {
    /** A version of an object, or a delete marker. The name includes the store's prefix. */
    record Version(String name, String id, Instant time, long sizeBytes, boolean isDeleteMarker) {}

    /** @param nextToken empty on the last page */
    record Page(List<Version> objects, String nextToken) {}

    /** @param decided the name whose remaining versions are older than the one that an earlier page has selected */
    private record Position(String keyMarker, String versionMarker, String decided) {
        static final Position START = new Position("", "", "");

        static Position parse(String token) {
            String[] parts = token.split("\0", 3);
            return token.isEmpty() ? START : new Position(parts[0], parts[1], parts[2]);
        }

        String token() {
            return equals(START) ? "" : String.join("\0", keyMarker, versionMarker, decided);
        }
    }

    /** @param selected by name, including delete markers */
    private record Response(NavigableMap<String, Version> selected, String lastName, Position next) {}

    Page page(String prefix, String token) throws IOException {
        Response response = request(prefix, Position.parse(token));
        List<Version> objects = new ArrayList<>(response.selected.values());
        // SeaweedFS 4.18 skips the object `a` if a page ends with `a.copy`.
        String stem = response.lastName.substring(0, Math.max(0, response.lastName.lastIndexOf('.')));
        if (!response.next.equals(Position.START)
                && stem.length() > Math.max(prefix.length(), response.lastName.lastIndexOf('/') + 1)
                && !response.selected.containsKey(stem)) {
            find(stem).ifPresent(objects::add);
        }
        objects.removeIf(Version::isDeleteMarker);
        return new Page(objects, response.next.token());
    }

    /** Returns empty if the object did not exist at the time. */
    Optional<Version> find(String name) throws IOException {
        Position position = Position.START;
        while (true) {
            Response response = request(name, position);
            Version found = response.selected.get(name);
            if (found != null || !response.lastName.equals(name) || response.next.equals(Position.START)) {
                return Optional.ofNullable(found).filter(version -> !version.isDeleteMarker);
            }
            position = response.next;
        }
    }

    private Response request(String prefix, Position from) throws IOException {
        ListObjectVersionsResponse page = s3.listObjectVersions(request -> request.bucket(bucket)
                .prefix(prefix)
                .maxKeys(ObjectStore.PAGE_OBJECTS)
                .keyMarker(from.keyMarker.isEmpty() ? null : from.keyMarker)
                .versionIdMarker(from.versionMarker.isEmpty() ? null : from.versionMarker));
        NavigableMap<String, Version> selected = new TreeMap<>();
        for (ObjectVersion one : page.versions()) {
            offer(
                    selected,
                    new Version(one.key(), one.versionId(), one.lastModified(), one.size(), false),
                    one.isLatest());
        }
        for (DeleteMarkerEntry one : page.deleteMarkers()) {
            offer(selected, new Version(one.key(), one.versionId(), one.lastModified(), 0, true), one.isLatest());
        }
        // The key marker is no key on MinIO.
        String lastName = Stream.concat(
                        page.versions().stream().map(ObjectVersion::key),
                        page.deleteMarkers().stream().map(DeleteMarkerEntry::key))
                .max(Comparator.naturalOrder())
                .orElse(from.decided);
        var next = new Position(
                Objects.requireNonNullElse(page.nextKeyMarker(), ""),
                Objects.requireNonNullElse(page.nextVersionIdMarker(), ""),
                selected.containsKey(lastName) ? lastName : from.decided);
        selected.remove(from.decided);
        if (page.isTruncated() == null || (page.isTruncated() && (next.keyMarker.isEmpty() || next.equals(from)))) {
            throw new IOException("the listing of versions is incomplete and cannot be continued");
        }
        return new Response(selected, lastName, page.isTruncated() ? next : Position.START);
    }

    /** Call it for the versions from the newest, and then for the delete markers. Times can be whole seconds. */
    private void offer(Map<String, Version> selected, Version version, @Nullable Boolean isLatest) {
        if (asOf == null && Boolean.TRUE.equals(isLatest)) {
            // SeaweedFS 4.18 calls an object that predates the versioning the latest, even behind a delete marker.
            selected.merge(version.name, version, (first, later) -> later.isDeleteMarker ? later : first);
        } else if (asOf != null && !version.time.isAfter(asOf)) {
            selected.merge(version.name, version, (first, later) -> later.time.isAfter(first.time) ? later : first);
        }
    }
}
