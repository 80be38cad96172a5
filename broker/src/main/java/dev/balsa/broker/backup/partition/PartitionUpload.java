package dev.balsa.broker.backup.partition;

import com.google.protobuf.ByteString;
import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.broker.objectstore.ObjectStorage;
import dev.balsa.broker.objectstore.StoredObjects;
import dev.balsa.log.CompactedPrefix;
import dev.balsa.log.entry.EntryHeader;
import dev.balsa.log.io.ObjectStore;
import dev.balsa.log.io.ObjectStoreException;
import dev.balsa.proto.internal.v1.BackupChunk;
import dev.balsa.proto.internal.v1.PartitionBackup;
import dev.balsa.proto.internal.v1.PartitionBackupSummary;
import dev.balsa.proto.internal.v1.PrefixBackup;
import dev.balsa.proto.internal.v1.StoredObject;
import dev.balsa.raft.runtime.GroupDescriptor;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Uploads one captured partition in steps of about one object: shares or uploads the chunks
 * of its compacted prefix and its log, and writes the description. Not thread-safe.
 */
final class PartitionUpload {
    /** Committed entries reach the segments within seconds, unless the replica or its disk has stopped. */
    private static final int MAX_WAITS_FOR_SEGMENTS = 3_000;

    /**
     * The outcome of a step. A step that has timed out may still be running, so steps leave all changes to {@code
     * update}.
     *
     * @param pauses whether the next step should wait a little
     */
    record Outcome(Runnable update, boolean pauses) {
        Outcome(Runnable update) {
            this(update, false);
        }
    }

    private record Parent(StoredObject object, PartitionBackup description) {}

    private record Chunk(StoredObject object, BackupChunk range) {}

    /** @param shareable the chunks of each parent, by their end */
    private record Part(ChunkSource source, List<NavigableMap<Long, Chunk>> shareable, List<BackupChunk> done) {
        long position() {
            return source.startFrom(done.isEmpty() ? 0 : done.getLast().getEnd());
        }
    }

    private record Plan(List<Parent> parents, Part prefix, Part entries, long firstIndex, long firstOffset) {}

    private final PartitionCapture capture;
    private final GroupDescriptor descriptor;
    private final ChunkReader reader;
    private final String keyPrefix;
    private final List<StoredObject> parentObjects;

    private final List<StoredObject> objects = new ArrayList<>();
    private @Nullable Plan plan;
    private @Nullable PartitionBackupSummary summary;
    private long doneBytes;
    private int waits;

    PartitionUpload(
            PartitionCapture capture,
            ChunkReader reader,
            ObjectKeys keys,
            String backupId,
            List<StoredObject> parents) {
        this.capture = capture;
        this.descriptor = capture.log().descriptor();
        this.reader = reader;
        this.keyPrefix = keys.backupData(backupId) + descriptor.topicId() + "/" + descriptor.partition() + "/";
        // Another cluster deletes its objects without regard to this one.
        this.parentObjects = parents.stream()
                .filter(parent -> parent.getKey().startsWith(keys.backupData()))
                .distinct()
                .toList();
        // The controller checks them, and has them repaired.
        PartitionBackups.objectsOf(capture.state().remote(), keys, descriptor.topicId(), descriptor.partition())
                .forEach(this::add);
    }

    /** Includes shared objects. */
    long doneBytes() {
        return doneBytes;
    }

    /** Null until the upload is complete. */
    @Nullable
    PartitionBackupSummary summary() {
        return summary;
    }

    /** Returns the next step, which may be repeated if it fails. */
    ObjectStorage.Task<Outcome> nextStep() {
        ObjectStorage.Task<Outcome> step = chooseStep();
        return store -> {
            try {
                return step.run(store);
            } catch (ObjectStoreException e) {
                throw e;
            } catch (IOException local) {
                throw new CaptureLostException(
                        capture.id(),
                        local.getMessage() + (capture.log().diskState().isFull() ? "; the broker's disk is full" : ""));
            }
        };
    }

    private ObjectStorage.Task<Outcome> chooseStep() {

        Plan known = plan;
        if (known == null) {
            return this::makePlan;
        }
        for (Part part : List.of(known.prefix(), known.entries())) {
            long position = part.position();
            if (position < part.source().end()) {
                return store -> addChunk(store, part, position);
            }
        }
        return store -> finish(store, known);
    }

    private Outcome makePlan(ObjectStore store) throws IOException {
        long firstIndex = 0;
        long endIndex = 0;
        long firstOffset = capture.endOffset();
        if (capture.segmentsOffset() < capture.endOffset()) {
            if (capture.log().storedIndex() < capture.last().index()) {
                if (capture.log().isDropped()) {
                    throw new IOException("its replica has been deleted");
                }
                if (waits >= MAX_WAITS_FOR_SEGMENTS) {
                    throw new IOException("its last entries are not being written to segments");
                }
                return new Outcome(() -> waits++, /* pauses= */ true);
            }
            EntryHeader first = capture.pin().headerAtOffset(capture.segmentsOffset());
            // With the entries before the first record, the chunks can stand in for the first segment too.
            firstIndex = first.baseOffset() == 0
                    ? capture.log().snapshotMetadata().id().index() + 1
                    : first.index();
            firstOffset = first.baseOffset();
            endIndex = capture.last().index() + 1;
        }
        List<Parent> parents = readParents(store);
        Plan made = new Plan(
                parents,
                part(new ChunkSource.Compacted(capture.log().compacted(), capture.prefix()), parents),
                part(new ChunkSource.Entries(capture, firstIndex, endIndex, reader.smallChunkBytes()), parents),
                firstIndex,
                firstOffset);
        return new Outcome(() -> plan = made);
    }

    private List<Parent> readParents(ObjectStore store) throws IOException {
        List<Parent> parents = new ArrayList<>();
        for (StoredObject object : parentObjects) {
            try {
                PartitionBackup description = StoredObjects.read(store, object, PartitionBackup.parser());
                if (description.getTopicId().equals(descriptor.topicId().toString())
                        && description.getPartition() == descriptor.partition()) {
                    parents.add(new Parent(object, description));
                }
            } catch (ObjectStoreException e) {
                rethrowUnlessMissingOrCorrupt(e);
            }
        }
        return parents;
    }

    private static Part part(ChunkSource source, List<Parent> parents) {
        List<NavigableMap<Long, Chunk>> shareable = new ArrayList<>();
        for (Parent parent : parents) {
            NavigableMap<Long, Chunk> byEnd = new TreeMap<>();
            for (BackupChunk range : source.chunksOf(parent.description())) {
                byEnd.put(range.getEnd(), new Chunk(parent.description().getObjects(range.getObject()), range));
            }
            shareable.add(byEnd.headMap(source.end(), true));
        }
        return new Part(source, shareable, new ArrayList<>());
    }

    private Outcome addChunk(ObjectStore store, Part part, long position) throws IOException {
        Chunk shared = findShared(store, part, position);
        Chunk chunk = shared == null ? tryUpload(store, part.source(), position) : shared;
        if (chunk == null) {
            return new Outcome(() -> {}, /* pauses= */ true);
        }
        return new Outcome(() -> {
            part.done().add(chunk.range().toBuilder().setObject(objects.size()).build());
            add(chunk.object());
        });
    }

    private static @Nullable Chunk findShared(ObjectStore store, Part part, long position) throws IOException {
        for (NavigableMap<Long, Chunk> byEnd : part.shareable()) {
            Map.Entry<Long, Chunk> next = byEnd.higherEntry(position);
            Chunk chunk = next == null ? null : next.getValue();
            if (chunk != null
                    && chunk.range().getStart() <= position
                    && chunk.range()
                            .getFingerprint()
                            .equals(part.source().fingerprint(chunk.range().getEnd()))
                    && exists(store, chunk.object())) {
                return chunk;
            }
        }
        return null;
    }

    private @Nullable Chunk tryUpload(ObjectStore store, ChunkSource source, long position) throws IOException {
        ChunkSource.Frames frames = reader.tryRead(source, position);
        if (frames == null) {
            return null;
        }
        try {
            BackupChunk range = BackupChunk.newBuilder()
                    .setStart(position)
                    .setEnd(frames.end())
                    .setMaxBatchBytes(frames.maxBatchBytes())
                    .setFingerprint(source.fingerprint(frames.end()))
                    .build();
            return new Chunk(write(store, position, frames.end(), source.suffix(), frames.bytes()), range);
        } finally {
            reader.release(frames);
        }
    }

    /** The key depends on the content, so an attempt finds the objects of an interrupted one. */
    private StoredObject write(ObjectStore store, long start, long end, String suffix, byte[] content)
            throws IOException {
        int checksum = StoredObjects.checksum(content);
        String key = keyPrefix + String.format(Locale.ROOT, "%020d-%020d-%08x%s", start, end, checksum, suffix);
        try {
            return StoredObjects.write(store, key, content);
        } catch (ObjectStoreException e) {
            rethrowUnlessMissingOrCorrupt(e);

            throw new ObjectStoreException(
                    ObjectStoreException.Kind.UNAVAILABLE,
                    "the object store lost or corrupted the upload of " + key,
                    e);
        }
    }

    private Outcome finish(ObjectStore store, Plan finished) throws IOException {
        PartitionBackup description = describe(finished);
        Optional<Parent> same = finished.parents().stream()
                .filter(parent -> parent.description().equals(description))
                .findFirst();
        StoredObject object = same.isPresent()
                ? same.get().object()
                : write(store, capture.startOffset(), capture.endOffset(), ".partition", description.toByteArray());
        List<StoredObject> all =
                Stream.concat(objects.stream(), Stream.of(object)).toList();
        PartitionBackupSummary result = PartitionBackupSummary.newBuilder()
                .setDescription(object)
                .setTerm(capture.last().term())
                .setStartOffset(capture.startOffset())
                .setEndOffset(capture.endOffset())
                .setSizeBytes(all.stream().mapToLong(StoredObject::getSizeBytes).sum())
                .setUploadedBytes(all.stream()
                        .filter(one -> one.getKey().startsWith(keyPrefix))
                        .mapToLong(StoredObject::getSizeBytes)
                        .sum())
                .build();
        return new Outcome(() -> summary = result);
    }

    private PartitionBackup describe(Plan finished) throws IOException {
        long entryCount = finished.entries().source().end() - finished.firstIndex();
        PartitionBackup.Builder description = PartitionBackup.newBuilder()
                .addAllObjects(objects)
                .setTopicId(descriptor.topicId().toString())
                .setPartition(descriptor.partition())
                .setStartOffset(capture.startOffset())
                .setEndOffset(capture.endOffset())
                .setTerm(capture.last().term())
                .setAppendTimeMs(capture.appendTimeMs())
                .setSegmentBytes(capture.log().segmentBytes())
                .setState(PartitionBackups.encode(capture.state(), entryCount, capture.endOffset()))
                .setFirstIndex(finished.firstIndex())
                .setFirstOffset(finished.firstOffset())
                .addAllChunks(finished.entries().done());
        capture.state().open().forEach(state -> description.addOpenTransactions(ByteString.copyFrom(state.encode())));
        Stream.of(finished.prefix(), finished.entries())
                .flatMap(part -> part.done().stream())
                .mapToInt(BackupChunk::getMaxBatchBytes)
                .max()
                .ifPresent(description::setMaxBatchBytes);
        CompactedPrefix prefix = capture.prefix();
        if (prefix.endOffset() > 0) {
            PrefixBackup.Builder saved = description
                    .getPrefixBuilder()
                    .setCleanOffset(prefix.cleanOffset())
                    .setEndOffset(prefix.endOffset())
                    .setTombstoneOffset(prefix.tombstoneOffset())
                    .addAllChunks(finished.prefix().done());
            prefix.files()
                    .forEach(file -> saved.addFilesBuilder()
                            .setNextOffset(file.nextOffset())
                            .setFirstTombstoneOffset(file.firstTombstoneOffset()));
            prefix.cleanings()
                    .forEach(cleaning -> saved.addCleaningsBuilder()
                            .setCleanOffset(cleaning.cleanOffset())
                            .setTimeMs(cleaning.timeMs()));
        }
        return description.build();
    }

    private void add(StoredObject object) {
        objects.add(object);
        doneBytes += object.getSizeBytes();
    }

    private static boolean exists(ObjectStore store, StoredObject object) throws IOException {
        return StoredObjects.findCorruption(store, object, /* reads= */ false).isEmpty();
    }

    private static void rethrowUnlessMissingOrCorrupt(ObjectStoreException e) throws ObjectStoreException {
        if (!e.isMissingOrCorrupt()) {
            throw e;
        }
    }
}
