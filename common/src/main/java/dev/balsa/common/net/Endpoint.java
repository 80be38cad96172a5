package dev.balsa.common.net;

/**
 * A network address.
 *
 * @param host a host name or IP address; IPv6 without brackets
 * @param port 0 binds an ephemeral port
 */
public record Endpoint(String host, int port) {
    private static final int MAX_PORT = 65_535;
    private static final int MAX_HOST_LENGTH = 253;

    /** @throws IllegalArgumentException if the text is not {@code host:port} */
    public static Endpoint parse(String text) {
        int colon = text.lastIndexOf(':');
        if (colon <= 0 || colon == text.length() - 1) {
            throw invalid(text);
        }
        String host = text.substring(0, colon);
        boolean bracketed = host.startsWith("[") && host.endsWith("]");
        if (bracketed) {
            host = host.substring(1, host.length() - 1);
        }
        if (host.isEmpty()
                || host.length() > MAX_HOST_LENGTH
                || bracketed != host.contains(":")
                || !hasValidCharacters(host)) {
            throw invalid(text);
        }
        try {
            int port = Integer.parseInt(text.substring(colon + 1));
            if (port < 0 || port > MAX_PORT) {
                throw invalid(text);
            }
            return new Endpoint(host, port);
        } catch (NumberFormatException e) {
            throw invalid(text);
        }
    }

    public boolean isLoopback() {
        return host.equals("localhost") || host.startsWith("127.") || host.equals("::1");
    }

    /** Whether the address stands for all interfaces, so that it can be bound but not connected to. */
    public boolean isWildcard() {
        return host.matches("[0.:]+");
    }

    public Endpoint withPort(int newPort) {
        return new Endpoint(host, newPort);
    }

    @Override
    public String toString() {
        return (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
    }

    private static boolean hasValidCharacters(String host) {
        return host.chars().allMatch(c -> c > ' ' && c < 127 && "/@?#\\\"'".indexOf(c) < 0);
    }

    private static IllegalArgumentException invalid(String text) {
        return new IllegalArgumentException(
                "'" + Urls.redactAddress(text) + "' is not host:port, for example 127.0.0.1:9092 or [::1]:9092");
    }
}
