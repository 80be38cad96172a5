package dev.balsa.system.wire;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.protocol.types.Struct;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.ResponseHeader;
import org.apache.kafka.common.utils.Utils;

/** A blocking connection with one request in flight. */
final class WireConnection implements AutoCloseable {
    static final Duration TIMEOUT = Duration.ofSeconds(90);

    private final Socket socket;
    private final DataInputStream input;
    private RequestHeader header;

    WireConnection(String address) throws IOException {
        socket = new Socket(Utils.getHost(address), Utils.getPort(address));
        socket.setSoTimeout((int) TIMEOUT.toMillis());
        socket.setTcpNoDelay(true);
        input = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
    }

    void send(ApiKeys api, int version, JsonElement body) throws IOException {
        header = new RequestHeader(api, (short) version, "wire", 1);
        Struct struct = (Struct) WireCodec.encode(api.messageType.requestSchemas()[version], body);
        ByteBuffer head = MessageUtil.toByteBufferAccessor(header.data(), header.headerVersion())
                .buffer();
        int size = head.remaining() + struct.sizeOf();
        ByteBuffer frame =
                ByteBuffer.allocate(Integer.BYTES + size).putInt(size).put(head);
        struct.writeTo(frame);
        socket.getOutputStream().write(frame.array());
    }

    JsonObject receive() throws IOException {
        ByteBuffer frame = ByteBuffer.wrap(input.readNBytes(input.readInt()));
        ResponseHeader.parse(frame, header.toResponseHeader().headerVersion());
        Struct response = header.apiKey()
                .messageType
                .responseSchemas()[header.apiVersion()]
                .read(frame);
        assertEquals(0, frame.remaining(), "bytes after the response");
        return WireCodec.decode(response).getAsJsonObject();
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
