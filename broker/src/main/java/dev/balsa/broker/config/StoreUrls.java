package dev.balsa.broker.config;

import java.net.URI;
import java.net.URISyntaxException;
import java.time.Instant;
import java.time.format.DateTimeParseException;

/** Validates the URLs of the object store. An error never repeats the value, which may hold a secret. */
public final class StoreUrls {
    private StoreUrls() {}

    /** @throws IllegalArgumentException unless it is empty or a valid value of {@code object.store.url} */
    static String store(String text) {
        return check(text, "file:(//)?/[^/?#][^?#]*|s3://[\\w.-]+(/[\\w-][\\w.-]*+)*+/?");
    }

    /** Like {@link #store}, but also accepts {@code ?as-of=TIME} after the URL of a bucket. */
    public static String source(String text) {
        String[] parts = text.split("\\?as-of=", 2);
        if (parts.length == 2 && !store(parts[0]).startsWith("s3:")) {
            throw new IllegalArgumentException("only a versioned S3 bucket can be read as of an earlier time");
        } else if (parts.length == 2) {
            try {
                var _ = Instant.parse(parts[1]);
                return text;
            } catch (DateTimeParseException e) {
                throw new IllegalArgumentException("as-of is not a time such as 2026-03-01T04:00:00Z", e);
            }
        }
        return store(text);
    }

    static String endpoint(String text) {
        return check(text, "https?://[^/@?#][^@?#]*");
    }

    private static String check(String text, String form) {
        if (text.isEmpty() || (text.matches(form) && isUri(text))) {
            return text;
        }
        throw new IllegalArgumentException(
                text.contains("@")
                        ? "the URL must not hold credentials; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY instead"
                        : "the URL is malformed");
    }

    private static boolean isUri(String text) {
        try {
            return new URI(text).isAbsolute();
        } catch (URISyntaxException e) {
            return false;
        }
    }
}
