package dev.balsa.s3;

import dev.balsa.log.io.ObjectStore;
import dev.balsa.log.io.ObjectStoreException;
import dev.balsa.log.io.ObjectStoreException.Kind;
import dev.balsa.log.io.ObjectStoreProvider.Settings;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.ResponseInputStream;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.HeadObjectResponse;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.ObjectLockConfiguration;
import software.amazon.awssdk.services.s3.model.ObjectLockRetention;
import software.amazon.awssdk.services.s3.model.ObjectLockRetentionMode;
import software.amazon.awssdk.services.s3.model.ObjectLockRule;
import software.amazon.awssdk.services.s3.model.PutObjectResponse;
import software.amazon.awssdk.services.s3.model.S3Exception;

/**
 * The objects below a prefix of a bucket. Needs no conditional writes, multipart uploads or ordered listings, and never
 * removes a version.
 */
final class S3ObjectStore implements ObjectStore {
    private static final Pattern CONTENT_RANGE = Pattern.compile("bytes (\\d{1,18})-\\d+/(\\d{1,18})");
    /** The least that a download must receive per timeout, so that a trickle cannot hold a thread for days. */
    private static final int PROGRESS_BYTES = 64 << 10;

    private static final int RANGE_NOT_SATISFIABLE = 416;

    private static final String AS_OF = "as-of=";
    private static final String READ = "s3:GetObject and s3:ListBucket";

    private interface Request<T> {
        T send(S3Client s3, TimedRequest timed) throws IOException;
    }

    private final Settings settings;
    private final LazyClient client;
    private final String bucket;
    private final String root;
    private final BucketVersioning versioning;

    /** Null to use the current objects. */
    private final @Nullable Instant asOf;

    S3ObjectStore(Settings settings) {
        this.settings = settings;
        client = new LazyClient(settings);
        bucket = settings.url().getAuthority();
        String path = settings.url().getPath();
        root = (path.endsWith("/") ? path : path + "/").substring(1);
        versioning = new BucketVersioning(bucket);
        String query = settings.url().getQuery();
        asOf = query == null ? null : Instant.parse(query.substring(AS_OF.length()));
    }

    @Override
    public void put(String key, long sizeBytes, Content content) throws IOException {
        String name = name(key);
        String md5 = md5(content);
        PutObjectResponse response = send(
                key,
                "s3:PutObject",
                0,
                (s3, timed) -> s3.putObject(
                        request -> request.bucket(bucket).key(name).contentMD5(md5),
                        RequestBody.fromContentProvider(
                                () -> timed.open(content, sizeBytes), sizeBytes, "application/octet-stream")));
        versioning.observe(response.versionId());
    }

    /** The only checksum that all servers verify. */
    private static String md5(Content content) throws IOException {
        try (InputStream in = content.open()) {
            MessageDigest digest = MessageDigest.getInstance("MD5");
            in.transferTo(new DigestOutputStream(OutputStream.nullOutputStream(), digest));
            return Base64.getEncoder().encodeToString(digest.digest());
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }

    @Override
    public byte[] get(String key, long position, int length) throws IOException {
        return get(key, position, length, () -> {});
    }

    @Override
    public byte[] get(String key, long position, int length, Runnable onProgress) throws IOException {
        String name = name(key);
        return send(
                key,
                readActions(),
                0,
                (s3, timed) -> download(s3, name, versionId(s3, key), position, length, () -> {
                    timed.onProgress();
                    onProgress.run();
                }));
    }

    private String readActions() {
        return asOf == null ? READ : "s3:GetObjectVersion and s3:ListBucketVersions";
    }

    /** Returns null for the current version. */
    private @Nullable String versionId(S3Client s3, String key) throws IOException {
        return asOf == null
                ? null
                : versions(s3)
                        .find(name(key))
                        .orElseThrow(() -> ObjectStoreException.notFound(key))
                        .id();
    }

    private VersionListing versions(S3Client s3) throws ObjectStoreException {
        if (asOf != null && versioning.status(s3) == BucketVersioning.Status.OFF) {
            throw new ObjectStoreException(
                    Kind.MISCONFIGURED,
                    "the bucket " + bucket + " is not versioned, so it has only its current objects; omit --as-of");
        }
        return new VersionListing(s3, bucket, asOf);
    }

    private byte[] download(
            S3Client s3, String name, @Nullable String versionId, long position, int length, Runnable onProgress)
            throws IOException {
        String range = "bytes=" + position + "-" + (position + Math.max(1, length) - 1);
        try (ResponseInputStream<GetObjectResponse> in = s3.getObject(
                request -> request.bucket(bucket).key(name).versionId(versionId).range(range))) {
            // Some servers send a part with status 200. Without Content-Range, the body is the whole object.
            Matcher part = CONTENT_RANGE.matcher(
                    Objects.requireNonNullElse(in.response().contentRange(), ""));
            long first = part.matches() ? Long.parseLong(part.group(1)) : 0;
            Long sizeBytes =
                    part.matches() ? Long.valueOf(part.group(2)) : in.response().contentLength();
            if (sizeBytes == null || first > position) {
                throw new IOException("the response does not hold the range " + range);
            }
            byte[] bytes = new byte[Math.clamp(sizeBytes - position, 0, length)];
            in.skipNBytes(bytes.length == 0 ? 0 : position - first);
            // A broken connection must not look like a short object.
            var body = new DataInputStream(in);
            for (int offset = 0; offset < bytes.length; offset += PROGRESS_BYTES) {
                body.readFully(bytes, offset, Math.min(PROGRESS_BYTES, bytes.length - offset));
                onProgress.run();
            }
            return bytes;
        } catch (S3Exception e) {
            if (e.statusCode() == RANGE_NOT_SATISFIABLE) {
                return new byte[0];
            }
            throw e;
        }
    }

    @Override
    public OptionalLong head(String key) throws IOException {
        String name = name(key);
        return send(key, readActions(), 0, (s3, _) -> {
            if (asOf != null) {
                return versions(s3).find(name).stream()
                        .mapToLong(VersionListing.Version::sizeBytes)
                        .findFirst();
            }
            try {
                return size(s3, name);
            } catch (S3Exception e) {
                if (e.statusCode() >= 500) {
                    throw e;
                }
                // An error of HEAD has no body, so only GET tells a missing object from a missing bucket.
                return exists(s3, name) ? size(s3, name) : OptionalLong.empty();
            }
        });
    }

    private OptionalLong size(S3Client s3, String name) {
        HeadObjectResponse response =
                s3.headObject(request -> request.bucket(bucket).key(name));
        versioning.observe(response.versionId());
        return OptionalLong.of(response.contentLength());
    }

    private boolean exists(S3Client s3, String name) throws IOException {
        try {
            download(s3, name, null, 0, 1, () -> {});
            return true;
        } catch (S3Exception e) {
            if (S3Errors.isMissingKey(e)) {
                return false;
            }
            throw e;
        }
    }

    @Override
    public void copy(String fromKey, String toKey) throws IOException {
        String to = name(toKey);
        long sizeBytes = head(fromKey).orElseThrow(() -> ObjectStoreException.notFound(fromKey));
        send(
                fromKey,
                "s3:GetObject and s3:PutObject",
                sizeBytes,
                (s3, _) -> s3.copyObject(request -> request.sourceBucket(bucket)
                        .sourceKey(name(fromKey))
                        .destinationBucket(bucket)
                        .destinationKey(to)));
    }

    @Override
    public Page list(String prefix, String token) throws IOException {
        // The first character of a token tells which kind of listing it continues.
        return send(prefix, asOf == null ? "s3:ListBucket" : "s3:ListBucketVersions", 0, (s3, _) -> {
            if (token.isEmpty()) {
                return firstPage(s3, prefix);
            }
            return token.startsWith("v")
                    ? listVersions(s3, prefix, token.substring(1))
                    : listObjects(s3, prefix, token.substring(1));
        });
    }

    private Page firstPage(S3Client s3, String prefix) throws IOException {
        if (asOf == null && versioning.status(s3) == BucketVersioning.Status.OFF) {
            return listObjects(s3, prefix, "");
        }
        try {
            return listVersions(s3, prefix, "");
        } catch (S3Exception e) {
            if (asOf != null || !(S3Errors.isDenied(e) || S3Errors.isUnsupported(e))) {
                throw e;
            }
            Page page = listObjects(s3, prefix, "");
            if (versioning.status(s3) == BucketVersioning.Status.UNKNOWN
                    && !page.objects().isEmpty()) {
                // The response shows whether the bucket is versioned.
                var _ = head(page.objects().getLast().key());
            }
            boolean isDoubtful = S3Errors.isDenied(e) && versioning.status(s3) != BucketVersioning.Status.OFF;
            return new Page(page.objects(), page.nextToken(), isDoubtful);
        }
    }

    private Page listVersions(S3Client s3, String prefix, String token) throws IOException {
        VersionListing.Page page = versions(s3).page(root + prefix, token);
        return page(
                page.objects().stream().map(version -> new Listed(version.name(), version.sizeBytes())),
                page.nextToken().isEmpty() ? "" : "v" + page.nextToken());
    }

    private Page listObjects(S3Client s3, String prefix, String token) throws IOException {
        ListObjectsV2Response page = s3.listObjectsV2(request -> request.bucket(bucket)
                .prefix(root + prefix)
                .maxKeys(PAGE_OBJECTS)
                .continuationToken(token.isEmpty() ? null : token));
        String nextToken = Objects.requireNonNullElse(page.nextContinuationToken(), "");
        if (page.isTruncated() == null || (page.isTruncated() && nextToken.isEmpty())) {
            throw new IOException("the listing is incomplete and cannot be continued");
        }
        return page(
                page.contents().stream().map(object -> new Listed(object.key(), object.size())),
                page.isTruncated() ? "o" + nextToken : "");
    }

    private Page page(Stream<Listed> named, String nextToken) {
        return new Page(
                named.map(object -> new Listed(object.key().substring(root.length()), object.sizeBytes()))
                        // Some servers and consoles add an object for each directory.
                        .filter(object -> ObjectStore.isKey(object.key()))
                        .toList(),
                nextToken);
    }

    @Override
    public void delete(String key) throws IOException {
        String name = name(key);
        try {
            send(
                    key,
                    "s3:DeleteObject",
                    0,
                    (s3, _) -> s3.deleteObject(request -> request.bucket(bucket).key(name)));
        } catch (ObjectStoreException e) {
            if (e.kind() != Kind.NOT_FOUND) {
                throw e;
            }
        }
    }

    @Override
    public boolean isVersioned() throws IOException {
        return send("", "s3:GetBucketVersioning", 0, (s3, _) -> versioning.status(s3) == BucketVersioning.Status.ON);
    }

    @Override
    public Duration defaultRetention() throws IOException {
        return readLock(
                        "",
                        "s3:GetBucketObjectLockConfiguration",
                        (s3, _) -> Optional.ofNullable(s3.getObjectLockConfiguration(request -> request.bucket(bucket))
                                        .objectLockConfiguration())
                                .map(ObjectLockConfiguration::rule)
                                .map(ObjectLockRule::defaultRetention))
                .map(retention -> Duration.ofDays(Objects.requireNonNullElse(retention.days(), 0)
                        + 365L * Objects.requireNonNullElse(retention.years(), 0)))
                .orElse(Duration.ZERO);
    }

    @Override
    public Optional<Lock> lock(String key) throws IOException {
        return readLock(key, "s3:GetObjectRetention", (s3, _) -> {
            String versionId = versionId(s3, key);
            return Optional.ofNullable(s3.getObjectRetention(request ->
                                    request.bucket(bucket).key(name(key)).versionId(versionId))
                            .retention())
                    .filter(retention -> retention.retainUntilDate() != null)
                    .map(retention -> new Lock(
                            retention.retainUntilDate(), retention.mode() == ObjectLockRetentionMode.COMPLIANCE));
        });
    }

    /** Only a versioned bucket can have locks, so no other one needs the right to read them. */
    private <T> Optional<T> readLock(String key, String action, Request<Optional<T>> request) throws IOException {
        return send(key, action, 0, (s3, timed) -> {
            try {
                return versioning.status(s3) == BucketVersioning.Status.OFF
                        ? Optional.empty()
                        : request.send(s3, timed);
            } catch (S3Exception e) {
                if (S3Errors.isUnsupported(e)) {
                    return Optional.empty();
                }
                throw e;
            }
        });
    }

    @Override
    public void setLock(String key, Lock lock) throws IOException {
        String name = name(key);
        ObjectLockRetention retention = ObjectLockRetention.builder()
                .mode(lock.isCompliance() ? ObjectLockRetentionMode.COMPLIANCE : ObjectLockRetentionMode.GOVERNANCE)
                .retainUntilDate(lock.until())
                .build();
        send(key, "s3:PutObjectRetention", 0, (s3, _) -> {
            try {
                return s3.putObjectRetention(
                        request -> request.bucket(bucket).key(name).retention(retention));
            } catch (S3Exception e) {
                if (S3Errors.isUnsupported(e)) {
                    throw new ObjectStoreException(
                            Kind.MISCONFIGURED,
                            settings.url() + " responded with " + e.statusCode()
                                    + " to the extension of a lock; check the"
                                    + " server's support for PutObjectRetention");
                }
                throw e;
            }
        });
    }

    private String name(String key) {
        return root + ObjectStore.requireKey(key);
    }

    private <T> T send(String key, String actions, long bytes, Request<T> request) throws IOException {
        S3Client s3 = client.get();
        try (TimedRequest timed = new TimedRequest(settings.timeout())) {
            return timed.run(bytes, () -> request.send(s3, timed));
        } catch (ExecutionException e) {
            throw S3Errors.of(e, settings.url(), key, actions);
        } catch (TimeoutException e) {
            throw ObjectStoreException.timedOut(settings.url().toString(), settings.timeout());
        }
    }

    @Override
    public void close() {
        client.close();
    }
}
