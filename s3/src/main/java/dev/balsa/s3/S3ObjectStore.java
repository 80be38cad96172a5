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
import java.util.Base64;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import software.amazon.awssdk.core.ResponseInputStream;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.S3Exception;

/** The objects below a prefix of a bucket. Needs no conditional writes, multipart uploads or ordered listings. */
final class S3ObjectStore implements ObjectStore {
    private static final Pattern CONTENT_RANGE = Pattern.compile("bytes (\\d{1,18})-\\d+/(\\d{1,18})");
    private static final int RANGE_NOT_SATISFIABLE = 416;

    private interface Request<T> {
        T send(S3Client s3, TimedRequest timed) throws IOException;
    }

    private final Settings settings;
    private final LazyClient client;
    private final String bucket;
    private final String root;

    S3ObjectStore(Settings settings) {
        this.settings = settings;
        client = new LazyClient(settings);
        bucket = settings.url().getAuthority();
        String path = settings.url().getPath();
        root = (path.endsWith("/") ? path : path + "/").substring(1);
    }

    @Override
    public void put(String key, long sizeBytes, Content content) throws IOException {
        String name = name(key);
        String md5 = md5(content);
        send(
                key,
                0,
                (s3, timed) -> s3.putObject(
                        request -> request.bucket(bucket).key(name).contentMD5(md5),
                        RequestBody.fromContentProvider(
                                () -> timed.open(content, sizeBytes), sizeBytes, "application/octet-stream")));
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
        String name = name(key);
        return send(key, length, (s3, _) -> download(s3, name, position, length));
    }

    private byte[] download(S3Client s3, String name, long position, int length) throws IOException {
        String range = "bytes=" + position + "-" + (position + Math.max(1, length) - 1);
        try (ResponseInputStream<GetObjectResponse> in =
                s3.getObject(request -> request.bucket(bucket).key(name).range(range))) {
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
            new DataInputStream(in).readFully(bytes);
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
        return send(key, 0, (s3, _) -> {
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
        return OptionalLong.of(
                s3.headObject(request -> request.bucket(bucket).key(name)).contentLength());
    }

    private boolean exists(S3Client s3, String name) throws IOException {
        try {
            download(s3, name, 0, 1);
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
                sizeBytes,
                (s3, _) -> s3.copyObject(request -> request.sourceBucket(bucket)
                        .sourceKey(name(fromKey))
                        .destinationBucket(bucket)
                        .destinationKey(to)));
    }

    @Override
    public Page list(String prefix, String token) throws IOException {
        return send(prefix, 0, (s3, _) -> {
            ListObjectsV2Response page = s3.listObjectsV2(request -> request.bucket(bucket)
                    .prefix(root + prefix)
                    .maxKeys(PAGE_OBJECTS)
                    .continuationToken(token.isEmpty() ? null : token));
            String nextToken = Objects.requireNonNullElse(page.nextContinuationToken(), "");
            if (page.isTruncated() == null || (page.isTruncated() && nextToken.isEmpty())) {
                throw new IOException("the listing is incomplete and cannot be continued");
            }
            return new Page(
                    page.contents().stream()
                            .map(object -> new Listed(object.key().substring(root.length()), object.size()))
                            // Some servers and consoles add an object for each directory.
                            .filter(object -> ObjectStore.isKey(object.key()))
                            .toList(),
                    page.isTruncated() ? nextToken : "");
        });
    }

    @Override
    public void delete(String key) throws IOException {
        String name = name(key);
        try {
            send(
                    key,
                    0,
                    (s3, _) -> s3.deleteObject(request -> request.bucket(bucket).key(name)));
        } catch (ObjectStoreException e) {
            if (e.kind() != Kind.NOT_FOUND) {
                throw e;
            }
        }
    }

    private String name(String key) {
        return root + ObjectStore.requireKey(key);
    }

    private <T> T send(String key, long bytes, Request<T> request) throws IOException {
        S3Client s3 = client.get();
        try (TimedRequest timed = new TimedRequest(settings.timeout())) {
            return timed.run(bytes, () -> request.send(s3, timed));
        } catch (ExecutionException e) {
            throw S3Errors.of(e, settings.url(), key);
        } catch (TimeoutException e) {
            throw ObjectStoreException.timedOut(settings.url().toString(), settings.timeout());
        }
    }

    @Override
    public void close() {
        client.close();
    }
}
