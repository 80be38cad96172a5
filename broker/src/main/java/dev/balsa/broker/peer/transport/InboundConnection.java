package dev.balsa.broker.peer.transport;

import dev.balsa.broker.replication.leadership.ElectionCauses;
import dev.balsa.broker.replication.leadership.Leadership;
import dev.balsa.proto.internal.v1.ConnectRequest;
import dev.balsa.proto.internal.v1.ConnectResponse;
import dev.balsa.proto.internal.v1.Heartbeats;
import dev.balsa.proto.internal.v1.LeadershipAnnouncement;
import dev.balsa.proto.internal.v1.PeerFrame;
import dev.balsa.proto.internal.v1.PeerHello;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.runtime.GroupMessage;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The receiving end of a peer connection. Runs on a network thread, so it only decodes and enqueues. Applies
 * backpressure by requesting another frame only after the Raft groups have consumed one.
 */
final class InboundConnection implements StreamObserver<ConnectRequest> {
    private static final System.Logger LOG = System.getLogger(InboundConnection.class.getName());

    private final ServerCallStreamObserver<ConnectResponse> call;
    private final ConnectionAcceptor acceptor;
    private final EntryAssembler largeEntries;
    private @Nullable PeerIdentity peer;
    private AtomicLong frames = new AtomicLong();
    private boolean isClosed;

    InboundConnection(ServerCallStreamObserver<ConnectResponse> call, ConnectionAcceptor acceptor) {
        this.call = call;
        this.acceptor = acceptor;
        this.largeEntries = new EntryAssembler(acceptor::hasCapacityForLargeEntry);
    }

    /** Thread-safe. */
    boolean isReceivingLargeEntry() {
        return largeEntries.isBusy();
    }

    @Override
    public synchronized void onNext(ConnectRequest request) {
        if (isClosed) {
            return;
        }
        PeerIdentity sender = peer;
        switch (request.getMessageCase()) {
            case HELLO -> {
                if (sender == null) {
                    onHello(request.getHello());
                } else {
                    reject(Status.INVALID_ARGUMENT.withDescription("duplicate handshake"));
                }
            }
            case FRAME -> {
                if (sender != null) {
                    onFrame(request.getFrame(), sender);
                } else {
                    reject(Status.INVALID_ARGUMENT.withDescription("received a frame before the handshake"));
                }
            }
            case MESSAGE_NOT_SET -> reject(Status.INVALID_ARGUMENT.withDescription("empty peer request"));
        }
    }

    @Override
    public void onError(Throwable error) {
        acceptor.onClosed(this);
    }

    @Override
    public synchronized void onCompleted() {
        if (!isClosed) {
            isClosed = true;
            call.onCompleted();
        }
        acceptor.onClosed(this);
    }

    /** Thread-safe. */
    synchronized void close(Status status) {
        if (!isClosed) {
            isClosed = true;
            call.onError(status.asRuntimeException());
        }
    }

    private void onHello(PeerHello hello) {
        Status rejection = PeerHandshake.validate(hello, acceptor.self());
        ConnectionType type = ConnectionType.ofCode(hello.getConnectionType());
        if (rejection != null || type == null) {
            acceptor.counters().rejectedHandshakes.increment();
            reject(rejection == null ? Status.INVALID_ARGUMENT : rejection);
            return;
        }
        if (!acceptor.admission().admits(hello)) {
            reject(PeerHandshake.NOT_ADMITTED);
            return;
        }
        PeerIdentity sender = PeerHandshake.identity(hello);
        peer = sender;
        frames = acceptor.framesFrom(sender.brokerId());
        frames.incrementAndGet();
        call.onNext(ConnectResponse.newBuilder()
                .setHello(acceptor.admission().stamp(PeerHandshake.hello(acceptor.self(), type)))
                .build());
        int requests = type == ConnectionType.DATA
                ? acceptor.settings().dataRequests()
                : acceptor.settings().controlRequests();
        call.request(requests);
        acceptor.onAccepted(this, sender.brokerId(), type);
    }

    private void onFrame(PeerFrame frame, PeerIdentity sender) {
        acceptor.counters().framesReceived.increment();
        frames.incrementAndGet();
        List<GroupMessage> messages;
        try {
            messages = decode(largeEntries.accept(frame), sender);
        } catch (MalformedFrameException e) {
            acceptor.counters().badFrames.increment();
            LOG.log(
                    Level.ERROR,
                    () -> "broker " + sender.brokerId() + " sent a corrupt frame; closing its connection",
                    e);
            reject(Status.DATA_LOSS.withDescription("corrupt frame: " + e.getMessage()));
            return;
        }
        for (LeadershipAnnouncement announcement : frame.getAnnouncementsList()) {
            acceptor.leaderships()
                    .announce(
                            new RaftGroupId(announcement.getGroupId()),
                            new Leadership(
                                    announcement.getTerm(),
                                    sender.brokerId(),
                                    announcement.getOutOfSyncList(),
                                    ElectionCauses.decode(announcement.getCause()),
                                    announcement.getEnded()));
        }
        if (messages.isEmpty()) {
            call.request(1);
        } else {
            acceptor.listener().onMessages(messages, () -> call.request(1));
        }
    }

    private List<GroupMessage> decode(PeerFrame frame, PeerIdentity sender) throws MalformedFrameException {
        for (LeadershipAnnouncement announcement : frame.getAnnouncementsList()) {
            if (announcement.getGroupId() < 0 || announcement.getTerm() < 1) {
                throw new MalformedFrameException("invalid leadership announcement for group "
                        + announcement.getGroupId() + " in term " + announcement.getTerm());
            }
        }
        List<GroupMessage> messages = new ArrayList<>(frame.getMessagesCount());
        int selfId = acceptor.self().brokerId();
        for (Heartbeats heartbeats : frame.getHeartbeatsList()) {
            HeartbeatMapper.fromWire(heartbeats, sender.replica(), selfId, messages);
        }
        for (dev.balsa.proto.internal.v1.GroupMessage wire : frame.getMessagesList()) {
            messages.add(MessageMapper.fromWire(wire, sender.replica(), selfId));
        }
        int sent = messages.size();
        // Drop messages addressed to this broker's previous incarnation, from before a disk replacement.
        messages.removeIf(message -> !message.isFor(acceptor.self().replica()));
        acceptor.counters().droppedWrongIncarnation.add(sent - messages.size());
        return messages;
    }

    private void reject(Status status) {
        isClosed = true;
        call.onError(status.asRuntimeException());
        acceptor.onClosed(this);
    }
}
