package dev.balsa.common.net;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Hides the credentials in URLs before they are shown. */
public final class Urls {
    /** A password may hold any character, so one is assumed unless the URL starts with a valid host. */
    private static final Pattern USER_INFO = Pattern.compile("://(?!\\[[\\w:.%]++]|[\\w.-]*+"
            + "(?:[/?#,]|:\\d++[/?#,](?!(?:(?!://)[^\\s@])*+@)|(?::\\d++)?[:;)]?(?:[\\s'\"]|$)))");

    /** Any parameter may be a signature or a key, except for the time of a backup. */
    private static final Pattern QUERY =
            Pattern.compile("(://[^\\s?#]*+[?#]?)((?!as-of=[\\w:.+-]*+(?![&#]))\\S*[^\\s'\",;:)])?");

    private Urls() {}

    /**
     * Replaces the user information and the query of every URL in a text with {@code ***}. It takes linear time, since
     * the text may come from a client.
     */
    public static String redact(String text) {
        Matcher userInfo = USER_INFO.matcher(text);
        int at = text.lastIndexOf('@');
        String rest = userInfo.find() && userInfo.end() <= at
                ? text.substring(0, userInfo.end()) + "***" + text.substring(at)
                : text;
        return QUERY.matcher(rest).replaceAll(url -> url.group(2) == null ? "$1" : "$1***");
    }

    /** Like {@link #redact}, for a text that should be {@code host:port} and may therefore lack a scheme. */
    public static String redactAddress(String address) {
        return address.replaceFirst("(?s)^(\\w+://)?.*@", "$1***@").replaceFirst("(?s)([?#]).+", "$1***");
    }
}
