package dev.balsa.chaos.simulated;

import com.google.protobuf.ByteString;
import com.google.protobuf.BytesValue;
import dev.balsa.chaos.workload.WireConnection;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.nio.ByteBuffer;
import java.util.Optional;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;

/** One connection to the Kafka listener of a {@link ScriptedCluster}'s broker, with one request in flight. */
public final class BlockingKafkaConnection {
    private final ScriptedCluster cluster;
    private final ClientCall<BytesValue, BytesValue> call;
    private ByteString received = ByteString.EMPTY;
    private boolean isClosed;

    BlockingKafkaConnection(ScriptedCluster cluster, Channel channel) {
        this.cluster = cluster;
        call = channel.newCall(WireConnection.BYTES, CallOptions.DEFAULT);
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onMessage(BytesValue bytes) {
                        received = received.concat(bytes.getValue());
                    }

                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        isClosed = true;
                    }
                },
                new Metadata());
        call.request(Integer.MAX_VALUE);
    }

    /** Sends a request in its latest version. Returns no response if the broker closes the connection instead. */
    public Optional<ApiMessage> call(ApiMessage body) {
        var header = new RequestHeader(ApiKeys.forId(body.apiKey()), body.highestSupportedVersion(), "scripted", 1);
        ByteBuffer bytes = RequestUtils.serialize(header.data(), header.headerVersion(), body, header.apiVersion());
        ByteBuffer length = ByteBuffer.allocate(Integer.BYTES).putInt(0, bytes.remaining());
        received = ByteString.EMPTY;
        call.sendMessage(BytesValue.of(ByteString.copyFrom(length).concat(ByteString.copyFrom(bytes))));
        cluster.await("the broker responds", () -> isClosed || hasResponse());
        if (!hasResponse()) {
            return Optional.empty();
        }
        ByteBuffer frame = ByteBuffer.wrap(received.substring(Integer.BYTES).toByteArray());
        return Optional.of(AbstractResponse.parseResponse(frame, header).data());
    }

    private boolean hasResponse() {
        return received.size() > Integer.BYTES
                && received.size()
                        == Integer.BYTES + received.asReadOnlyByteBuffer().getInt();
    }
}
