package dev.balsa.bench.scenario;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.balsa.bench.runner.Machine;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Serves one bucket with the S3 requests that uploads and reads need, and delays each GET. It checks no signatures or
 * checksums, because a real server would not spend the brokers' processors on them.
 */
final class SlowBucket implements AutoCloseable {
    static final String URL = "s3://bench";
    private static final Pattern RANGE = Pattern.compile("bytes=(\\d+)-(\\d+)");
    private static final Pattern PREFIX = Pattern.compile("prefix=([^&]*)");
    private static final int BUFFER_BYTES = 64 << 10;

    private final Path directory;
    private final Duration delay;
    private final Map<String, Path> objects = new ConcurrentSkipListMap<>();
    private final LongAdder uploadedBytes = new LongAdder();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final HttpServer server;

    SlowBucket(Path parent, Duration delay) throws IOException {
        this.directory = Files.createTempDirectory(parent, "balsa-bucket");
        this.delay = delay;
        System.setProperty("sun.net.httpserver.nodelay", "true");
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), /* backlog= */ 256);
        server.createContext("/bench", this::serve);
        server.setExecutor(threads);
        server.start();
    }

    String endpoint() {
        return "http://127.0.0.1:" + server.getAddress().getPort();
    }

    long uploadedBytes() {
        return uploadedBytes.sum();
    }

    private void serve(HttpExchange exchange) throws IOException {
        try (exchange) {
            String key = exchange.getRequestURI().getPath().replaceFirst("^/bench/?", "");
            String method = exchange.getRequestMethod();
            Path file = objects.get(key);
            if (key.isEmpty()) {
                list(exchange);
            } else if (method.equals("PUT")) {
                Path upload = Files.createTempFile(directory, "object", "");
                receive(exchange.getRequestBody(), upload);
                uploadedBytes.add(Files.size(upload));
                objects.put(key, upload);
                exchange.sendResponseHeaders(200, -1);
            } else if (method.equals("HEAD")) {
                exchange.getResponseHeaders()
                        .set("Content-Length", file == null ? "0" : Long.toString(Files.size(file)));
                exchange.sendResponseHeaders(file == null ? 404 : 200, -1);
            } else if (file == null) {
                respond(exchange, 404, "<Error><Code>NoSuchKey</Code></Error>");
            } else if (method.equals("DELETE")) {
                objects.remove(key);
                Files.deleteIfExists(file);
                exchange.sendResponseHeaders(204, -1);
            } else {
                get(exchange, file);
            }
        }
    }

    /** Without TLS, the SDK sends signed chunks: {@code SIZE;chunk-signature=...}, the bytes, and a line break each. */
    private static void receive(InputStream in, Path file) throws IOException {
        DataInputStream body = new DataInputStream(in);
        try (var out = Files.newOutputStream(file)) {
            byte[] chunk;
            do {
                StringBuilder header = new StringBuilder();
                for (int next = body.readByte(); next != '\n'; next = body.readByte()) {
                    header.append((char) next);
                }
                chunk = new byte[Integer.parseInt(header, 0, header.indexOf(";"), 16)];
                body.readFully(chunk);
                out.write(chunk);
                body.readFully(new byte[2]);
            } while (chunk.length > 0);
        }
    }

    private void get(HttpExchange exchange, Path path) throws IOException {
        for (long dueNanos = System.nanoTime() + delay.toNanos(); dueNanos - System.nanoTime() > 0; ) {
            LockSupport.parkNanos(dueNanos - System.nanoTime());
        }
        Matcher range =
                RANGE.matcher(Objects.toString(exchange.getRequestHeaders().getFirst("Range")));
        try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "r")) {
            if (!range.matches() || Long.parseLong(range.group(1)) >= file.length()) {
                respond(exchange, 416, "<Error><Code>InvalidRange</Code></Error>");
                return;
            }
            long first = Long.parseLong(range.group(1));
            long end = Math.min(Long.parseLong(range.group(2)) + 1, file.length());
            exchange.getResponseHeaders()
                    .set("Content-Range", "bytes " + first + "-" + (end - 1) + "/" + file.length());
            exchange.sendResponseHeaders(206, end - first);
            file.seek(first);
            byte[] buffer = new byte[BUFFER_BYTES];
            for (long left = end - first; left > 0; left -= BUFFER_BYTES) {
                int length = (int) Math.min(left, BUFFER_BYTES);
                file.readFully(buffer, 0, length);
                exchange.getResponseBody().write(buffer, 0, length);
            }
        }
    }

    private void list(HttpExchange exchange) throws IOException {
        Matcher query = PREFIX.matcher(exchange.getRequestURI().toString());
        String prefix = query.find() ? URLDecoder.decode(query.group(1), StandardCharsets.UTF_8) : "";
        StringBuilder xml = new StringBuilder("<ListBucketResult><IsTruncated>false</IsTruncated>");
        objects.forEach((key, file) -> {
            if (key.startsWith(prefix)) {
                xml.append(
                        "<Contents><Key>" + key + "</Key><Size>" + file.toFile().length() + "</Size></Contents>");
            }
        });
        respond(exchange, 200, xml + "</ListBucketResult>");
    }

    private static void respond(HttpExchange exchange, int status, String xml) throws IOException {
        byte[] body = xml.getBytes(StandardCharsets.UTF_8);
        exchange.sendResponseHeaders(status, body.length);
        exchange.getResponseBody().write(body);
    }

    @Override
    public void close() throws IOException {
        server.stop(0);
        threads.close();
        Machine.run("rm", "-r", directory.toString());
    }
}
