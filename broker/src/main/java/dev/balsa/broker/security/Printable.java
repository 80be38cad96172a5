package dev.balsa.broker.security;

/** Makes text from an unauthenticated client safe for logs and error messages. */
final class Printable {
    private static final int MAX_LENGTH = 300;

    private Printable() {}

    static String of(String text) {
        String shown = text.length() > MAX_LENGTH ? text.substring(0, MAX_LENGTH) + "..." : text;
        return shown.replaceAll("\\p{C}", "?");
    }
}
