package dev.balsa.kafka.probe;

import dev.balsa.broker.http.listener.KafkaProbe;
import dev.balsa.broker.http.listener.ListenerView;
import dev.balsa.common.net.Endpoint;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.ProtocolException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.NameCallback;
import javax.security.auth.callback.PasswordCallback;
import javax.security.sasl.SaslClient;
import javax.security.sasl.SaslException;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.apache.kafka.common.requests.ResponseHeader;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;
import org.apache.kafka.common.security.scram.internals.ScramSaslClient;

/** Sends one request at a time. Kafka's own client would retry, and choose the broker itself. */
public final class SocketProbe implements KafkaProbe {

    private static final String CLIENT = "balsa-doctor";
    private static final int CORRELATION_ID = 0x62616c73;
    private static final int MAX_RESPONSE_BYTES = 64 << 20;

    @Override
    public void greet(Socket socket) throws IOException {
        call(socket, new ApiVersionsRequestData(), 0, new ApiVersionsResponseData());
    }

    @Override
    public void logIn(Socket socket, String mechanism, String authorization) throws IOException {
        var offer = call(
                socket, new SaslHandshakeRequestData().setMechanism(mechanism), 1, new SaslHandshakeResponseData());
        if (offer.errorCode() != Errors.NONE.code()) {
            throw new SaslException(
                    offer.mechanisms().isEmpty()
                            ? "the listener does not use SASL, unlike this security.protocol"
                            : "sasl.mechanism is " + mechanism + ", but the listener offers " + offer.mechanisms());
        }
        if (authorization.startsWith("Bearer ")) {
            authenticate(socket, ("n,,\1auth=" + authorization + "\1\1").getBytes(StandardCharsets.UTF_8));
            return;
        }
        byte[] basic = Base64.getDecoder().decode(authorization.substring("Basic ".length()));
        String[] login = new String(basic, StandardCharsets.UTF_8).split(":", 2);
        if (!ScramMechanism.isScram(mechanism)) {
            authenticate(socket, ("\0" + login[0] + "\0" + login[1]).getBytes(StandardCharsets.UTF_8));
            return;
        }
        SaslClient scram = scram(mechanism, login[0], login[1]);
        for (byte[] token = scram.evaluateChallenge(new byte[0]); !scram.isComplete(); ) {
            token = scram.evaluateChallenge(authenticate(socket, token));
        }
    }

    private static SaslClient scram(String mechanism, String user, String password) throws SaslException {
        try {
            return new ScramSaslClient(ScramMechanism.forMechanismName(mechanism), callbacks -> {
                for (Callback callback : callbacks) {
                    switch (callback) {
                        case NameCallback name -> name.setName(user);
                        case PasswordCallback secret -> secret.setPassword(password.toCharArray());
                        default -> {}
                    }
                }
            });
        } catch (NoSuchAlgorithmException e) {
            throw new SaslException("this JVM does not support " + mechanism, e);
        }
    }

    private static byte[] authenticate(Socket socket, byte[] token) throws IOException {
        var response = call(
                socket, new SaslAuthenticateRequestData().setAuthBytes(token), 2, new SaslAuthenticateResponseData());
        if (response.errorCode() != Errors.NONE.code()) {
            throw new SaslException(response.errorMessage());
        }
        return response.authBytes();
    }

    @Override
    public ListenerView describe(Socket socket) throws IOException {
        var cluster = call(
                socket,
                new DescribeClusterRequestData().setIncludeFencedBrokers(true),
                2,
                new DescribeClusterResponseData());
        if (cluster.errorCode() != Errors.NONE.code()) {
            throw new ProtocolException("DescribeCluster failed with " + Errors.forCode(cluster.errorCode()));
        }
        SortedMap<Integer, String> addresses = new TreeMap<>();
        Set<Integer> down = new TreeSet<>();
        int responder = -1;
        for (var broker : cluster.brokers()) {
            addresses.put(broker.brokerId(), new Endpoint(broker.host(), broker.port()).toString());
            if (broker.isFenced()) {
                down.add(broker.brokerId());
            }
            if (responder < 0 && reaches(socket, cluster.clusterId(), broker.brokerId())) {
                responder = broker.brokerId();
            }
        }
        call(socket, new MetadataRequestData().setTopics(null), 12, new MetadataResponseData()).topics().stream()
                .flatMap(topic -> topic.partitions().stream())
                .flatMap(partition -> partition.replicaNodes().stream())
                .forEach(id -> addresses.putIfAbsent(id, ""));
        return new ListenerView(cluster.clusterId(), responder, "", "", addresses, down);
    }

    /** No response names its sender, but a broker rejects an ApiVersions request that is meant for another one. */
    private static boolean reaches(Socket socket, String clusterId, int brokerId) throws IOException {
        var request = new ApiVersionsRequestData()
                .setClientSoftwareName(CLIENT)
                .setClientSoftwareVersion("1")
                .setClusterId(clusterId)
                .setNodeId(brokerId);
        return call(socket, request, 5, new ApiVersionsResponseData()).errorCode() == Errors.NONE.code();
    }

    private static <R extends ApiMessage> R call(Socket socket, ApiMessage request, int version, R response)
            throws IOException {
        ApiKeys key = ApiKeys.forId(request.apiKey());
        var header = new RequestHeader(key, (short) version, CLIENT, CORRELATION_ID);
        ByteBuffer body = RequestUtils.serialize(header.data(), header.headerVersion(), request, header.apiVersion());
        socket.getOutputStream()
                .write(ByteBuffer.allocate(Integer.BYTES + body.remaining())
                        .putInt(body.remaining())
                        .put(body)
                        .array());

        var in = new DataInputStream(socket.getInputStream());
        int length = in.readInt();
        if (length < Integer.BYTES || length > MAX_RESPONSE_BYTES || in.readInt() != CORRELATION_ID) {
            throw new ProtocolException("the response is not in Kafka's protocol");
        }
        ByteBuffer frame = ByteBuffer.allocate(length).putInt(0, CORRELATION_ID);
        in.readFully(frame.array(), Integer.BYTES, length - Integer.BYTES);
        try {
            ResponseHeader.parse(frame, key.responseHeaderVersion(header.apiVersion()));
            response.read(new ByteBufferAccessor(frame), header.apiVersion());
            return response;
        } catch (RuntimeException e) {
            throw new ProtocolException("the response to " + key.name + " is malformed: " + e.getMessage());
        }
    }
}
