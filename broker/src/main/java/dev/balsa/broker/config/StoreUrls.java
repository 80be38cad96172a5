package dev.balsa.broker.config;

import java.net.URI;
import java.net.URISyntaxException;

/** Validates the URLs of the object store. An error never repeats the value, which may hold a secret. */
public final class StoreUrls {
    private StoreUrls() {}

    /** @throws IllegalArgumentException unless it is empty or a valid value of {@code object.store.url} */
    public static String store(String text) {
        return check(text, "file:(//)?/[^/?#][^?#]*|s3://[\\w.-]+(/[\\w-][\\w.-]*+)*+/?");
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
