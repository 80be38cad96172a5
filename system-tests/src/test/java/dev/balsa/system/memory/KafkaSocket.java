package dev.balsa.system.memory;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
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
        this(new Socket("127.0.0.1", port));
    }

    KafkaSocket(Socket socket) throws IOException {
        this.socket = socket;
        socket.setSoTimeout(TIMEOUT_MS);
        socket.setTcpNoDelay(true);
        input = new DataInputStream(socket.getInputStream());
    }

    void logIn(String user, String password) throws IOException {
        call(new SaslHandshakeRequestData().setMechanism("PLAIN"), 1);
        byte[] token = ("\0" + user + "\0" + password).getBytes(StandardCharsets.UTF_8);
        var response = (SaslAuthenticateResponseData)
                call(new SaslAuthenticateRequestData().setAuthBytes(token), 2).data();
        if (response.errorCode() != 0) {
            throw new IOException(response.errorMessage());
        }
    }

    AbstractResponse call(ApiMessage body, int version) throws IOException {
        return call(frame(body, version));
    }

    /** Returns a request with its header and its length prefix. */
    static byte[] frame(ApiMessage body, int version) {
        var header = new RequestHeader(ApiKeys.forId(body.apiKey()), (short) version, "filler", 1);
        ByteBuffer bytes = RequestUtils.serialize(header.data(), header.headerVersion(), body, (short) version);
        return ByteBuffer.allocate(Integer.BYTES + bytes.remaining())
                .putInt(bytes.remaining())
                .put(bytes)
                .array();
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
