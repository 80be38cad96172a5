package dev.balsa.bench.fairness;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.SSLSocket;

/**
 * An HTTP/2 client whose streams have a window of zero, so that no response body can be sent to it. It responds to
 * pings, as a live client does. It writes its own frames, since libraries finish or cancel their calls. One thread may
 * start calls. No method fails when the broker closes the connection.
 */
public final class HoldingConnection implements AutoCloseable {
    private static final byte[] PREFACE = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] ZERO_WINDOW = {0, 4, 0, 0, 0, 0};
    private static final byte[] CANCEL = {0, 0, 0, 8};
    private static final int INITIAL_WINDOW_BYTES = 65_535;

    private static final int DATA = 0;
    private static final int HEADERS = 1;
    private static final int RST_STREAM = 3;
    private static final int SETTINGS = 4;
    private static final int PING = 6;
    private static final int WINDOW_UPDATE = 8;

    private static final int END_STREAM = 1;
    private static final int ACK = 1;
    private static final int END_HEADERS = 4;

    private final Socket socket;
    private final Set<Integer> open = ConcurrentHashMap.newKeySet();
    private final AtomicInteger sendWindowBytes = new AtomicInteger(INITIAL_WINDOW_BYTES);
    private final CompletableFuture<Boolean> closed = new CompletableFuture<>();
    private volatile CompletableFuture<Boolean> pong = new CompletableFuture<>();
    private volatile CompletableFuture<Boolean> response = new CompletableFuture<>();
    private int nextStream = 1;

    private HoldingConnection(Socket socket) {
        this.socket = socket;
    }

    /** Takes over a connected socket. */
    public static HoldingConnection over(Socket socket) {
        var connection = new HoldingConnection(socket);
        connection.write(PREFACE);
        connection.write(frame(SETTINGS, 0, 0, ZERO_WINDOW));
        Thread.ofVirtual().start(connection::read);
        return connection;
    }

    /** Waits for the response headers of a first call, and cancels it. Later calls need no password hash. */
    public void logIn(HeldCall call, Duration timeout) {
        int stream = nextStream;
        response = new CompletableFuture<>();
        start(List.of(call));
        if (await(response, timeout) && open.remove(stream)) {
            write(frame(RST_STREAM, 0, stream, CANCEL));
        }
    }

    /** Starts the calls, except those for whose body the broker has granted no window. */
    public void start(List<HeldCall> calls) {
        var frames = new ByteArrayOutputStream();
        for (HeldCall call : calls) {
            if (call.body().size() > sendWindowBytes.get()) {
                continue;
            }
            sendWindowBytes.addAndGet(-call.body().size());
            int stream = nextStream;
            nextStream += 2;
            open.add(stream);
            int end = call.isFinished() ? END_STREAM : 0;
            frames.writeBytes(frame(HEADERS, END_HEADERS | (call.body().isEmpty() ? end : 0), stream, headers(call)));
            if (!call.body().isEmpty()) {
                frames.writeBytes(frame(DATA, end, stream, call.body().toByteArray()));
            }
        }
        write(frames.toByteArray());
    }

    /** Returns whether the broker has read all that was sent. */
    public boolean ping(Duration timeout) {
        pong = new CompletableFuture<>();
        write(frame(PING, 0, 0, new byte[8]));
        return await(pong, timeout);
    }

    private boolean await(CompletableFuture<Boolean> event, Duration timeout) {
        return event.applyToEither(closed, hasHappened -> hasHappened)
                .completeOnTimeout(false, timeout.toMillis(), TimeUnit.MILLISECONDS)
                .join();
    }

    public boolean isOpen() {
        return !closed.isDone();
    }

    /** Returns the number of calls that the broker has not ended. */
    public int openCalls() {
        return isOpen() ? open.size() : 0;
    }

    private byte[] headers(HeldCall call) {
        var block = new ByteArrayOutputStream();
        addHeader(block, ":method", call.method());
        addHeader(block, ":scheme", socket instanceof SSLSocket ? "https" : "http");
        addHeader(block, ":path", call.path());
        addHeader(block, ":authority", "127.0.0.1");
        call.headers().forEach((name, value) -> addHeader(block, name, value));
        return block.toByteArray();
    }

    /** A literal without indexing (RFC 7541, 6.2.2). */
    private static void addHeader(ByteArrayOutputStream block, String name, String value) {
        block.write(0);
        for (String text : List.of(name, value)) {
            block.write(Math.min(text.length(), 127));
            for (int rest = text.length() - 127; rest >= 0; rest = rest < 128 ? -1 : rest >> 7) {
                block.write(rest < 128 ? rest : (rest & 127) | 128);
            }
            block.writeBytes(text.getBytes(StandardCharsets.US_ASCII));
        }
    }

    private static byte[] frame(int type, int flags, int stream, byte[] payload) {
        return ByteBuffer.allocate(9 + payload.length)
                .putInt((payload.length << 8) | type)
                .put((byte) flags)
                .putInt(stream)
                .put(payload)
                .array();
    }

    private synchronized void write(byte[] bytes) {
        try {
            socket.getOutputStream().write(bytes);
        } catch (IOException e) {
            close();
        }
    }

    private void read() {
        try {
            var input = new DataInputStream(new BufferedInputStream(socket.getInputStream(), 1 << 10));
            while (isOpen()) {
                int lengthAndType = input.readInt();
                int flags = input.readUnsignedByte();
                int stream = input.readInt();
                byte[] payload = new byte[lengthAndType >>> 8];
                input.readFully(payload);
                onFrame(lengthAndType & 0xff, flags, stream, payload);
            }
        } catch (IOException e) {
            close();
        }
    }

    private void onFrame(int type, int flags, int stream, byte[] payload) {
        switch (type) {
            case DATA, HEADERS, RST_STREAM -> {
                if (type == RST_STREAM || (flags & END_STREAM) != 0) {
                    open.remove(stream);
                }
                response.complete(true);
            }
            case SETTINGS, PING -> {
                if ((flags & ACK) == 0) {
                    write(frame(type, ACK, 0, type == PING ? payload : new byte[0]));
                } else if (type == PING) {
                    pong.complete(true);
                }
            }
            case WINDOW_UPDATE ->
                sendWindowBytes.addAndGet(stream == 0 ? ByteBuffer.wrap(payload).getInt() : 0);
            default -> {}
        }
    }

    @Override
    public void close() {
        closed.complete(false);
        try {
            socket.close();
        } catch (IOException e) {
            // The broker has closed it first.
        }
    }
}
