package dev.balsa.s3;

import dev.balsa.log.io.ObjectStoreException;
import dev.balsa.log.io.ObjectStoreException.Kind;
import java.io.IOException;
import java.net.URI;
import software.amazon.awssdk.services.s3.model.S3Exception;

/** Translates the SDK's exceptions. It drops a server's message, which can quote the request's credentials. */
final class S3Errors {
    private S3Errors() {}

    /** @param actions what a policy must allow for the request, such as {@code s3:PutObject} */
    static ObjectStoreException of(Throwable error, URI url, String key, String actions) {
        if (error instanceof ObjectStoreException known) {
            return known;
        }
        if (error instanceof S3Exception response) {
            return ofResponse(response, url, key, actions);
        }
        if (error.getCause() != null && !(error instanceof IOException)) {
            return of(error.getCause(), url, key, actions);
        }
        // Other messages can quote a header.
        String cause = error instanceof IOException
                ? error.toString()
                : error.getClass().getSimpleName();
        return new ObjectStoreException(
                Kind.UNAVAILABLE,
                "a request to " + url + " failed with " + cause + "; check object.store.s3.endpoint and the network");
    }

    static boolean isMissingKey(S3Exception error) {
        return code(error).equals("NoSuchKey") || code(error).equals("NoSuchVersion");
    }

    static boolean isDenied(S3Exception error) {
        return error.statusCode() == 403
                && (code(error).equals("AccessDenied") || code(error).isEmpty());
    }

    /** Whether the server, the bucket or the object lacks the feature that a request is about. */
    static boolean isUnsupported(S3Exception error) {
        return error.statusCode() == 501
                || switch (code(error)) {
                    // For an object without a lock, MinIO 2025-01-20 and SeaweedFS 4.18 differ in code and status.
                    case "NoSuchObjectLockConfiguration",
                            "ObjectLockConfigurationNotFoundError",
                            "InvalidRequest",
                            "MethodNotAllowed",
                            "NotImplemented" -> true;
                    default -> false;
                };
    }

    private static ObjectStoreException ofResponse(S3Exception error, URI url, String key, String actions) {
        if (isMissingKey(error)) {
            return ObjectStoreException.notFound(key);
        }
        String remedy = switch (code(error)) {
            case "NoSuchBucket", "InvalidBucketName" -> "create the bucket, or correct object.store.url";
            case "InvalidAccessKeyId", "SignatureDoesNotMatch", "InvalidToken" ->
                "correct the broker's credentials, such as AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY";
            case "ExpiredToken" -> "renew the broker's credentials";
            case "PermanentRedirect", "AuthorizationHeaderMalformed", "IllegalLocationConstraintException" ->
                "set object.store.s3.region to the region of the bucket";
            case "RequestTimeTooSkewed" -> "correct the broker's clock";
            case "InvalidObjectState" -> "restore " + key + " from its archive storage class";
            default ->
                switch (error.statusCode()) {
                    case 401, 403 -> "check that the broker's credentials are right and allow " + actions;
                    case 301, 404, 405 -> "check the bucket in object.store.url, and the object.store.s3 options";
                    default -> "";
                };
        };
        String response = (url + " responded with " + error.statusCode() + " " + code(error)).strip();
        return remedy.isEmpty()
                ? new ObjectStoreException(Kind.UNAVAILABLE, response + "; check the server if this persists")
                : new ObjectStoreException(Kind.MISCONFIGURED, response + "; " + remedy);
    }

    private static String code(S3Exception error) {
        String code =
                error.awsErrorDetails() == null ? null : error.awsErrorDetails().errorCode();
        return code != null && code.matches("\\w{1,64}") ? code : "";
    }
}
