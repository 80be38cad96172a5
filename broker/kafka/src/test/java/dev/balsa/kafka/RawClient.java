package dev.balsa.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;
import javax.net.ssl.SSLException;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.apache.kafka.common.requests.ResponseHeader;

/** One blocking connection that sends requests at a chosen version, or arbitrary bytes. */
public final class RawClient implements AutoCloseable {
    private static final int CORRELATION_ID = 7;

    private final Socket socket;
    private final DataInputStream input;

    public RawClient(int port) throws IOException {
        this(new Socket("127.0.0.1", port));
    }

    public RawClient(Socket socket) throws IOException {
        this.socket = socket;
        socket.setSoTimeout((int) KafkaTestCluster.TIMEOUT.toMillis());
        socket.setTcpNoDelay(true);
        input = new DataInputStream(socket.getInputStream());
    }

    /** Returns a request with its length prefix. */
    public static byte[] frame(ApiMessage body, int version) {
        return frame(body, version, CORRELATION_ID);
    }

    private static byte[] frame(ApiMessage body, int version, int correlationId) {
        var header = new RequestHeader(ApiKeys.forId(body.apiKey()), (short) version, "raw", correlationId);
        ByteBuffer bytes = RequestUtils.serialize(header.data(), header.headerVersion(), body, (short) version);
        return ByteBuffer.allocate(Integer.BYTES + bytes.remaining())
                .putInt(bytes.remaining())
                .put(bytes)
                .array();
    }

    public void send(byte[] bytes) throws IOException {
        socket.getOutputStream().write(bytes);
    }

    public <R extends ApiMessage> R call(ApiMessage body, int version, Class<R> type) throws IOException {
        return call(body, version, CORRELATION_ID, type);
    }

    public <R extends ApiMessage> R call(ApiMessage body, int version, int correlationId, Class<R> type)
            throws IOException {
        send(frame(body, version, correlationId));
        return type.cast(receive(ApiKeys.forId(body.apiKey()), version, correlationId));
    }

    public ApiMessage receive(ApiKeys key, int version) throws IOException {
        return receive(key, version, CORRELATION_ID);
    }

    private ApiMessage receive(ApiKeys key, int version, int correlationId) throws IOException {
        ByteBuffer bytes = ByteBuffer.wrap(input.readNBytes(input.readInt()));
        assertEquals(
                correlationId,
                ResponseHeader.parse(bytes, key.responseHeaderVersion((short) version))
                        .correlationId());
        ApiMessage response = key.messageType.newResponse();
        response.read(new ByteBufferAccessor(bytes), (short) version);
        assertEquals(0, bytes.remaining());
        return response;
    }

    /** Returns the next frame, or null if the broker has closed the connection. */
    public byte[] receiveOrClosed() throws IOException {
        try {
            return input.readNBytes(input.readInt());
        } catch (EOFException | SocketException | SSLException e) {
            return null;
        }
    }

    public void shutdownOutput() throws IOException {
        socket.shutdownOutput();
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
