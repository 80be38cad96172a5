package dev.balsa.log;

import dev.balsa.log.DataDirectory.Identity;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.zip.CRC32C;

/** Encodes {@code balsa.properties}: human-readable key=value lines, followed by a checksum line. */
final class IdentityFile {
    /**
     * Format version of the whole directory, raised with every incompatible change. Files also carry their own
     * versions, so that one copied from another version is detected.
     */
    static final int VERSION = 13;

    static final int MAX_BYTES = 1 << 20;

    private static final String HEAD =
            "# Identity of a Balsa data directory. Written once when it was formatted; never edit or copy it.\n";
    private static final String CHECKSUM = "checksum=";

    private IdentityFile() {}

    static byte[] encode(Identity identity) {
        StringBuilder text = new StringBuilder(HEAD);
        line(text, "version", Integer.toString(VERSION));
        line(text, "cluster.id", identity.clusterId());
        line(text, "broker.id", Integer.toString(identity.brokerId()));
        line(text, "incarnation", identity.incarnation().toString());
        for (String controller : identity.initialControllers()) {
            line(text, "initial.controller", controller);
        }
        if (identity.directories().size() > 1) {
            line(text, "directory.id", identity.directory().toString());
            identity.directories().forEach(id -> line(text, "directory", id.toString()));
        }
        String checksum = checksum(text.toString());
        text.append(CHECKSUM).append(checksum).append('\n');
        return text.toString().getBytes(StandardCharsets.UTF_8);
    }

    /** @param path the file's path, for messages */
    static Identity decode(byte[] bytes, String path) throws IOException {
        String text = new String(bytes, StandardCharsets.UTF_8);
        int at = text.lastIndexOf(CHECKSUM);
        if (at < 0 || !text.substring(at).equals(CHECKSUM + checksum(text.substring(0, at)) + "\n")) {
            throw corrupt(path, "its checksum does not match");
        }
        String clusterId = null;
        UUID incarnation = null;
        int brokerId = -1;
        int version = -1;
        UUID directory = null;
        List<UUID> directories = new ArrayList<>();
        List<String> controllers = new ArrayList<>();
        try {
            for (String line : text.substring(0, at).lines().toList()) {
                int equals = line.indexOf('=');
                String value = line.substring(equals + 1);
                switch (equals < 0 ? "" : line.substring(0, equals)) {
                    case "version" -> version = Integer.parseInt(value);
                    case "cluster.id" -> clusterId = value;
                    case "broker.id" -> brokerId = Integer.parseInt(value);
                    case "incarnation" -> incarnation = UUID.fromString(value);
                    case "initial.controller" -> controllers.add(value);
                    case "directory.id" -> directory = UUID.fromString(value);
                    case "directory" -> directories.add(UUID.fromString(value));
                    default -> {}
                }
            }
        } catch (IllegalArgumentException e) {
            throw corrupt(path, String.valueOf(e.getMessage()));
        }
        requireReadable(version, path);
        if (clusterId == null || incarnation == null || brokerId < 0) {
            throw corrupt(path, "a line is missing");
        }
        if (directory == null && directories.isEmpty()) {
            return new Identity(clusterId, brokerId, incarnation, controllers);
        }
        if (directory == null
                || !directories.contains(directory)
                || !directories.getFirst().equals(incarnation)) {
            throw corrupt(path, "its directory.id is missing or does not match the directory list");
        }
        return new Identity(clusterId, brokerId, incarnation, controllers, directory, directories);
    }

    private static void requireReadable(int version, String path) throws IOException {
        if (version != VERSION) {
            throw new IOException(path + " has format version " + version + ", but this version of Balsa reads only "
                    + VERSION + ". Start the " + (version > VERSION ? "newer" : "older")
                    + " version that wrote it, or use an empty directory. Nothing was changed");
        }
    }

    private static IOException corrupt(String path, String reason) {
        return new IOException(path + " is corrupt: " + reason
                + ". Restore the file from a backup; otherwise start with an empty directory and let the broker join"
                + " as a new replica.");
    }

    private static void line(StringBuilder text, String key, String value) {
        if (value.chars().anyMatch(c -> c < ' ')) {
            throw new IllegalArgumentException(key + " must not contain control characters");
        }
        text.append(key).append('=').append(value).append('\n');
    }

    private static String checksum(String text) {
        CRC32C crc = new CRC32C();
        crc.update(text.getBytes(StandardCharsets.UTF_8));
        return String.format("%08x", crc.getValue());
    }
}
