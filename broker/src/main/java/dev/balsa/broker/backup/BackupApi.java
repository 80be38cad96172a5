package dev.balsa.broker.backup;

import com.google.protobuf.UnknownFieldSet;
import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.config.StoreUrls;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.proto.v1.BackupJob;
import dev.balsa.proto.v1.CancelRestoreResponse;
import dev.balsa.proto.v1.CreateBackupRequest;
import dev.balsa.proto.v1.CreateBackupResponse;
import dev.balsa.proto.v1.DeleteBackupRequest;
import dev.balsa.proto.v1.DeleteBackupResponse;
import dev.balsa.proto.v1.DeleteOrphanedObjectsRequest;
import dev.balsa.proto.v1.DeleteOrphanedObjectsResponse;
import dev.balsa.proto.v1.DescribeBackupRequest;
import dev.balsa.proto.v1.DescribeBackupResponse;
import dev.balsa.proto.v1.GetBackupStatusResponse;
import dev.balsa.proto.v1.ListBackupsRequest;
import dev.balsa.proto.v1.ListBackupsResponse;
import dev.balsa.proto.v1.ListOrphanedObjectsResponse;
import dev.balsa.proto.v1.RestoreBackupRequest;
import dev.balsa.proto.v1.RestoreBackupResponse;
import dev.balsa.proto.v1.ScrubStoreRequest;
import dev.balsa.proto.v1.ScrubStoreResponse;
import dev.balsa.proto.v1.VerifyBackupRequest;
import dev.balsa.proto.v1.VerifyBackupResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Authorizes and validates the requests of {@code backup.proto}. A backup holds all records and credentials, and a
 * restore changes users and ACLs, so both need ALTER on the cluster, with which a principal can grant itself any right.
 */
public final class BackupApi {
    private static final Pattern BACKUP_ID = Pattern.compile("[A-Za-z0-9][A-Za-z0-9_-]{0,63}");
    private static final Pattern TOPIC_ID = Pattern.compile("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}");
    private static final int MAX_REQUEST_ID_CHARS = 64;
    private static final int MAX_URL_CHARS = 1_024;

    /** Executes valid requests. Thread-safe and non-blocking. */
    public interface Operations {
        CompletableFuture<BackupJob> create(RequestContext context, CreateBackupRequest request);

        CompletableFuture<ListBackupsResponse> list(String sourceUrl);

        CompletableFuture<DescribeBackupResponse> describe(DescribeBackupRequest request);

        CompletableFuture<ScrubStoreResponse> scrub(RequestContext context, boolean isQuick);

        CompletableFuture<VerifyBackupResponse> verify(VerifyBackupRequest request);

        CompletableFuture<Void> delete(RequestContext context, String backupId);

        CompletableFuture<BackupJob> restore(RequestContext context, RestoreBackupRequest request);

        CompletableFuture<ListOrphanedObjectsResponse> listOrphans(RequestContext context);

        CompletableFuture<Void> deleteOrphans(RequestContext context, List<UUID> topicIds);

        CompletableFuture<GetBackupStatusResponse> status(RequestContext context);

        CompletableFuture<CancelRestoreResponse> cancelRestore(RequestContext context);
    }

    private final Operations operations;
    private final AccessControl access;

    public BackupApi(Operations operations, AccessControl access) {
        this.operations = operations;
        this.access = access;
    }

    public CompletableFuture<CreateBackupResponse> create(RequestContext context, CreateBackupRequest request) {
        return audited(context, "CreateBackup", () -> {
            checkRequestId(request.getRequestId());
            return operations
                    .create(context, request)
                    .thenApply(
                            job -> CreateBackupResponse.newBuilder().setJob(job).build());
        });
    }

    public CompletableFuture<ListBackupsResponse> list(RequestContext context, ListBackupsRequest request) {
        // Another store is read with the broker's own rights.
        AclOperation operation = request.getSourceUrl().isEmpty() ? AclOperation.DESCRIBE : AclOperation.ALTER;
        return access.ifAllowed(context, operation, Resource.CLUSTER, () -> {
            checkSourceUrl(request.getSourceUrl());
            return operations.list(request.getSourceUrl());
        });
    }

    public CompletableFuture<DescribeBackupResponse> describe(RequestContext context, DescribeBackupRequest request) {
        return access.ifAllowed(context, AclOperation.ALTER, Resource.CLUSTER, () -> {
            checkBackupId(request.getBackupId());
            checkSourceUrl(request.getSourceUrl());
            return operations.describe(request);
        });
    }

    public CompletableFuture<ScrubStoreResponse> scrub(RequestContext context, ScrubStoreRequest request) {
        return audited(context, "ScrubStore", () -> operations.scrub(context, request.getQuick()));
    }

    public CompletableFuture<VerifyBackupResponse> verify(RequestContext context, VerifyBackupRequest request) {
        return access.ifAllowed(context, AclOperation.ALTER, Resource.CLUSTER, () -> {
            checkBackupId(request.getBackupId());
            checkSourceUrl(request.getSourceUrl());
            return operations.verify(request);
        });
    }

    public CompletableFuture<DeleteBackupResponse> delete(RequestContext context, DeleteBackupRequest request) {
        return audited(context, "DeleteBackup " + request.getBackupId(), () -> {
            checkBackupId(request.getBackupId());
            return operations
                    .delete(context, request.getBackupId())
                    .thenApply(_ -> DeleteBackupResponse.getDefaultInstance());
        });
    }

    public CompletableFuture<RestoreBackupResponse> restore(RequestContext context, RestoreBackupRequest request) {
        String action =
                String.join(" ", "RestoreBackup", request.getBackupId(), request.getTopic(), request.getNewName());
        return audited(context, action.strip(), () -> {
            checkBackupId(request.getBackupId());
            checkRequestId(request.getRequestId());
            checkSourceUrl(request.getSourceUrl());
            // The request goes into the metadata log, so its size must be bounded.
            RestoreBackupRequest known = request.toBuilder()
                    .setUnknownFields(UnknownFieldSet.getDefaultInstance())
                    .build();
            return operations
                    .restore(context, known)
                    .thenApply(job ->
                            RestoreBackupResponse.newBuilder().setJob(job).build());
        });
    }

    public CompletableFuture<ListOrphanedObjectsResponse> listOrphans(RequestContext context) {
        return access.ifAllowed(
                context, AclOperation.DESCRIBE, Resource.CLUSTER, () -> operations.listOrphans(context));
    }

    public CompletableFuture<DeleteOrphanedObjectsResponse> deleteOrphans(
            RequestContext context, DeleteOrphanedObjectsRequest request) {
        // The audit log gets the ids of an invalid request too, so their size is bounded here.
        String ids = request.getTopicIdsList().stream()
                .limit(OrphanedObjects.MAX_TOPICS)
                .filter(TOPIC_ID.asMatchPredicate())
                .collect(Collectors.joining(" "));
        return audited(context, ("DeleteOrphanedObjects " + ids).strip(), () -> {
            Failures.checkRange("the number of topic_ids", request.getTopicIdsCount(), 1, OrphanedObjects.MAX_TOPICS);
            List<UUID> topicIds = new ArrayList<>();
            for (String id : request.getTopicIdsList()) {
                if (!TOPIC_ID.matcher(id).matches()) {
                    throw FailureException.invalid(
                            TopicName.quoted(id) + " is not a topic id; see `balsa backup delete-orphans --dry-run`");
                }
                topicIds.add(UUID.fromString(id));
            }
            return operations
                    .deleteOrphans(context, topicIds)
                    .thenApply(_ -> DeleteOrphanedObjectsResponse.getDefaultInstance());
        });
    }

    public CompletableFuture<GetBackupStatusResponse> status(RequestContext context) {
        return access.ifAllowed(context, AclOperation.DESCRIBE, Resource.CLUSTER, () -> operations.status(context));
    }

    public CompletableFuture<CancelRestoreResponse> cancelRestore(RequestContext context) {
        return audited(context, "CancelRestore", () -> operations.cancelRestore(context));
    }

    private <T> CompletableFuture<T> audited(RequestContext context, String action, Futures.Start<T> start) {
        return access.audited(context, action, AclOperation.ALTER, Resource.CLUSTER, start);
    }

    /** The id becomes part of a key, and so of a path. */
    private static void checkBackupId(String backupId) throws FailureException {
        if (!BACKUP_ID.matcher(backupId).matches()) {
            throw FailureException.invalid(TopicName.quoted(backupId) + " is not a backup id; see `balsa backup list`");
        }
    }

    private static void checkSourceUrl(String url) throws FailureException {
        Failures.checkRange("the length of source_url", url.length(), 0, MAX_URL_CHARS);
        try {
            var _ = StoreUrls.source(url);
        } catch (IllegalArgumentException e) {
            throw FailureException.invalid(
                    "the store to read from is invalid: " + e.getMessage() + "; use file:/PATH or s3://BUCKET/PREFIX");
        }
    }

    private static void checkRequestId(String requestId) throws FailureException {
        Failures.checkRange("the length of request_id", requestId.length(), 0, MAX_REQUEST_ID_CHARS);
    }
}
