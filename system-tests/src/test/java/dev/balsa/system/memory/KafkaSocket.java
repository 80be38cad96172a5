package dev.balsa.system.memory;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;

/** One blocking connection to the Kafka listener. Its methods throw if the broker has closed it. */
final class KafkaSocket implements AutoCloseable {
    private static final int TIMEOUT_MS = 120_000;

    private final Socket socket;
    private final DataInputStream input;

    KafkaSocket(int port) throws IOException {
        socket = new Socket("127.0.0.1", port);
        socket.setSoTimeout(TIMEOUT_MS);
        socket.setTcpNoDelay(true);
        input = new DataInputStream(socket.getInputStream());
    }

    AbstractResponse call(ApiMessage body, int version) throws IOException {
        var header = new RequestHeader(ApiKeys.forId(body.apiKey()), (short) version, "filler", 1);
        ByteBuffer bytes = RequestUtils.serialize(header.data(), header.headerVersion(), body, (short) version);
        return call(ByteBuffer.allocate(Integer.BYTES + bytes.remaining())
                .putInt(bytes.remaining())
                .put(bytes)
                .array());
    }

    /** @param frame with its length prefix */
    AbstractResponse call(byte[] frame) throws IOException {
        socket.getOutputStream().write(frame);
        byte[] response = new byte[input.readInt()];
        input.readFully(response);
        RequestHeader header = RequestHeader.parse(
                ByteBuffer.wrap(frame).position(Integer.BYTES).slice());
        return AbstractResponse.parseResponse(ByteBuffer.wrap(response), header);
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
