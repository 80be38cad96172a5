package dev.balsa.console;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;

/** The pages, scripts and styles, read from the class path on first use. Thread-safe. */
final class Assets {
    private static final String OWN = "/dev/balsa/console/web";
    private static final Pattern OWN_PATH = Pattern.compile("(/[a-z-]+){1,2}\\.(html|js|css|svg)");
    private static final Map<String, String> CHART_LIBRARY =
            Map.of("/lib/uplot.js", "uPlot.esm.js", "/lib/uplot.css", "uPlot.min.css");

    record Asset(String mediaType, String etag, byte[] content) {}

    private final Map<String, Asset> loaded = new ConcurrentHashMap<>();

    /** Returns null if there is no such file. */
    @Nullable
    Asset find(String path) {
        return loaded.computeIfAbsent(path.equals("/") ? "/index.html" : path, Assets::load);
    }

    private static @Nullable Asset load(String path) {
        if (!OWN_PATH.matcher(path).matches()) {
            return null;
        }
        String library = CHART_LIBRARY.get(path);
        try (InputStream in = Assets.class.getResourceAsStream(library == null ? OWN + path : webJarPath(library))) {
            if (in == null) {
                return null;
            }
            byte[] content = in.readAllBytes();
            CRC32 checksum = new CRC32();
            checksum.update(content);
            return new Asset(mediaType(path), "W/\"" + Long.toHexString(checksum.getValue()) + "\"", content);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String webJarPath(String file) throws IOException {
        try (InputStream in =
                Assets.class.getResourceAsStream("/META-INF/maven/org.webjars.npm/uplot/pom.properties")) {
            Properties pom = new Properties();
            pom.load(Objects.requireNonNull(in, "the uplot jar is not on the class path"));
            return "/META-INF/resources/webjars/uplot/" + pom.getProperty("version") + "/dist/" + file;
        }
    }

    private static String mediaType(String path) {
        return switch (path.substring(path.lastIndexOf('.') + 1)) {
            case "html" -> "text/html; charset=utf-8";
            case "js" -> "text/javascript; charset=utf-8";
            case "css" -> "text/css; charset=utf-8";
            default -> "image/svg+xml";
        };
    }
}
