package dev.balsa.kafka.network;

import dev.balsa.broker.api.memory.ClientMemory;
import dev.balsa.broker.api.memory.ConnectionBudget;
import dev.balsa.broker.api.memory.MemoryAccount;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.http.listener.ListenerDependencies;
import dev.balsa.broker.limit.Holder;
import dev.balsa.broker.security.ListenerClients;
import dev.balsa.broker.security.access.Principal;
import dev.balsa.common.net.TransferProgress;
import dev.balsa.kafka.protocol.ApiTable;
import dev.balsa.kafka.security.ConnectionLogin;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelFuture;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollTcpInfo;
import io.grpc.netty.shaded.io.netty.handler.ssl.NotSslRecordException;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.BrokerNotAvailableException;
import org.apache.kafka.common.protocol.ApiKeys;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves the requests of one client in order. As in Kafka, a request starts once the response to the previous one is
 * written, except that consecutive Produce requests overlap. The socket is read only while a further request can be
 * taken. Event loop only.
 */
final class Connection extends ChannelInboundHandlerAdapter {
    private static final Logger LOG = LoggerFactory.getLogger(Connection.class);
    /** The bytes that a Produce request may hold beside the largest batch. */
    private static final int ENVELOPE_BYTES = 1 << 20;

    private static final int MAX_PIPELINED_REQUESTS = 32;
    private static final int MAX_PIPELINED_BYTES = 4 << 20;
    private static final long RETRY_MS = 20;
    private static final String TOKEN_EXPIRED = "its token has expired";
    private static final long STALL_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long LOGIN_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(30);
    /** The requests that may use the reserve for administrators. Every tool starts by reading the metadata. */
    private static final Set<ApiKeys> ADMINISTRATIVE = Arrays.stream(ApiKeys.values())
            .filter(key -> key.name.matches("Metadata|(Describe|List|Create|Delete|Alter|IncrementalAlter|Elect).*"))
            .filter(key -> key != ApiKeys.LIST_OFFSETS)
            .collect(Collectors.toUnmodifiableSet());

    private final ConnectionBudget.@Nullable Connection place;
    private final Channel channel;
    private final ListenerDependencies dependencies;
    private final ApiTable apis;
    private final ConnectionContext context;
    private final ConnectionLogin login;
    private final ListenerClients.Connection client;
    private final long openedNanos = System.nanoTime();
    private final FrameReader frames;
    private final int maxFrameBytes;
    private final long maxIdleNanos;
    private final int deadAfterMs;
    private final Queue<Exchange> running = new ArrayDeque<>();
    private @Nullable Holder application;
    private @Nullable Exchange waiting;
    /** The latest {@link FileTransfer}. Later responses wait for it. */
    private @Nullable ChannelFuture transfer;

    private int runningBytes;
    private int unwrittenResponses;
    private long lastProgressNanos = System.nanoTime();
    private long lastReadNanos = System.nanoTime();
    private boolean retryScheduled;
    private boolean advanceScheduled;
    private boolean advancing;
    private boolean disconnected;
    private boolean discarding;

    Connection(Channel channel, ScheduledExecutorService loop, ListenerDependencies dependencies, ApiTable apis) {
        place = channel.attr(KafkaServer.PLACE).get();
        this.channel = channel;
        this.dependencies = dependencies;
        this.apis = apis;
        maxIdleNanos = dependencies.config().maxIdleNanos();
        deadAfterMs = dependencies.config().keepalive().timeoutMs();
        var shares = new ClientMemory.Shares();
        context = new ConnectionContext(
                channel, loop, dependencies, new MemoryAccount(dependencies.memory(), shares), this::close);
        login = context.login();
        client = dependencies.security().clients().open(context.clientHost());
        var _ = channel.closeFuture().addListener(_ -> client.close());
        frames = new FrameReader(() -> newAccount(shares), (reason, _) -> context.close(reason.message()), login);
        maxFrameBytes = dependencies.memory().maxBatchBytes() + ENVELOPE_BYTES;
    }

    private MemoryAccount newAccount(ClientMemory.Shares shares) {
        var account = new MemoryAccount(dependencies.memory(), shares);
        account.setHolder(holder(false));
        return account;
    }

    private Holder holder(boolean isAdministrative) {
        if (login.isPending()) {
            return Holder.beforeLogin(context.clientHost());
        }
        if (application != null && !isAdministrative) {
            return application;
        }
        // A connection keeps its principal's name when it logs in again.
        Principal principal = login.isAuthenticated() ? login.principal() : Principal.ANONYMOUS;
        Holder holder = dependencies
                .api()
                .access()
                .holder(principal, context.clientHost(), context.listener(), isAdministrative);
        application = holder.asApplication();
        return holder;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext added) {
        added.pipeline().addFirst(new TransferProgress(() -> {}, () -> lastProgressNanos = System.nanoTime()));
    }

    @Override
    public void channelRead(ChannelHandlerContext ignored, Object message) {
        lastReadNanos = System.nanoTime();
        frames.add((ByteBuf) message);
        advance();
    }

    @Override
    public void channelInactive(ChannelHandlerContext ignored) {
        disconnected = true;
        running.forEach(Exchange::cancel);
        advance();
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ignored, Throwable cause) {
        if (cause instanceof IOException) {
            LOG.debug("Kafka connection from {} failed", context.clientHost(), cause);
            var _ = channel.close();
        } else if (cause.getCause() instanceof NotSslRecordException) {
            close("it sent plaintext to a TLS port; set its security.protocol to SSL or SASL_SSL");
        } else {
            close(dependencies
                    .security()
                    .authenticator()
                    .onHandshakeError(context.listener(), context.clientHost(), cause)
                    .orElseGet(cause::toString));
        }
    }

    /** Closes the connection if its token has expired, it is idle, or it keeps scarce memory without progress. */
    void checkTimeouts() {
        long nowNanos = System.nanoTime();
        long quietNanos = nowNanos - lastProgressNanos;
        boolean isHeldUp = unwrittenResponses > 0 || isOverQuota();
        long stalledNanos = Math.max(frames.stalledNanos(nowNanos), isHeldUp ? quietNanos : 0);
        if (login.hasExpired()) {
            close(TOKEN_EXPIRED);
        } else if (stalledNanos > STALL_TIMEOUT_NANOS
                && (dependencies.memory().requests().isScarce()
                        || dependencies.memory().responses().isScarce())) {
            close("it has been stalled or over its quota for 10 s while memory is scarce");
        } else if (isIdle(nowNanos)
                || isDead(nowNanos)
                || (login.isPending() && nowNanos - openedNanos > LOGIN_TIMEOUT_NANOS)) {
            var _ = channel.close();
        }
    }

    private boolean isIdle(long nowNanos) {
        return running.isEmpty()
                && !retryScheduled
                && Math.min(nowNanos - lastProgressNanos, nowNanos - lastReadNanos) > maxIdleNanos
                // The kernel may still be sending megabytes that it has accepted.
                && tcpInfo()
                        .map(tcp -> TimeUnit.MILLISECONDS.toNanos(tcp.lastDataSent()) > maxIdleNanos)
                        .orElse(true);
    }

    /**
     * The kernel sends no keepalive probes while it retransmits, which it does for a quarter of an hour. {@code
     * TCP_USER_TIMEOUT} would also close the connection of a consumer that reads its response only in its next poll.
     */
    private boolean isDead(long nowNanos) {
        return TimeUnit.NANOSECONDS.toMillis(nowNanos - lastReadNanos) > deadAfterMs
                && tcpInfo()
                        .filter(tcp -> tcp.retransmits() > 0 && tcp.lastAckRecv() > deadAfterMs)
                        .isPresent();
    }

    private Optional<EpollTcpInfo> tcpInfo() {
        return channel instanceof EpollSocketChannel socket && socket.isOpen()
                ? Optional.of(socket.tcpInfo())
                : Optional.empty();
    }

    /** Whether the running requests may be waiting for the principal's quota, which can take hours. */
    private boolean isOverQuota() {
        return !running.isEmpty()
                && running.element().key() == ApiKeys.PRODUCE
                && dependencies.api().produce().throttleTimeMs(context) > 0;
    }

    /**
     * Frees the requests of a lost connection instead of waiting for the quota, since the client repeats them on a new
     * one. Those with acks=0 are never repeated, so they stay as long as no other client needs their memory.
     */
    private void abandonThrottledRequests() {
        if (isOverQuota()
                && (running.element().expectsResponse()
                        || dependencies.memory().requests().isScarce())) {
            discarding = true;
            running.forEach(Exchange::finish);
            running.clear();
        }
    }

    private void close(String reason) {
        if (!discarding) {
            LOG.info("Closing the Kafka connection from {}: {}", context.clientHost(), reason);
            discarding = true;
            channel.flush();
            var _ = channel.close();
            advance();
        }
    }

    /** Lets the pipelined requests that complete together share one write to the socket. */
    private void advanceSoon() {
        if (running.size() <= 1) {
            advance();
        } else if (!advanceScheduled) {
            advanceScheduled = true;
            context.loop().execute(() -> {
                advanceScheduled = false;
                advance();
            });
        }
    }

    private void advance() {
        // A write that completes at once calls back into this method.
        if (advancing) {
            return;
        }
        advancing = true;
        try {
            writeResponses();
            startRequests();
        } catch (RuntimeException | OutOfMemoryError e) {
            LOG.debug("Kafka connection from {} failed", context.clientHost(), e);
            close(
                    e instanceof ApiException
                            ? String.valueOf(e.getMessage())
                            : "cannot decode a request: " + e.getClass().getSimpleName());
        } finally {
            advancing = false;
        }
        if (disconnected) {
            abandonThrottledRequests();
        }
        if (discarding) {
            discardInput();
        }
        if (disconnected && running.isEmpty() && waiting == null && !frames.hasBacklog()) {
            discardInput();
            context.end();
        }
        channel.config().setAutoRead(!frames.hasBacklog());
    }

    private void discardInput() {
        frames.clear();
        if (waiting != null) {
            waiting.memory().close();
            waiting = null;
        }
    }

    private void startRequests() {
        String rejection = login.rejection();
        if (rejection != null && running.isEmpty() && unwrittenResponses == 0) {
            close(rejection);
        }
        while (!discarding && login.rejection() == null) {
            if (waiting == null && isOverQuota()) {
                // Further requests would only take memory from other principals.
                return;
            }
            Exchange next = waiting == null ? decodeNext() : waiting;
            waiting = next;
            if (next == null) {
                if (frames.awaitsMemory()) {
                    retryLater();
                }
                return;
            }
            // A producer with acks=0 may disconnect as soon as it has sent its last request.
            if (disconnected && next.key() != ApiKeys.PRODUCE) {
                discarding = true;
                return;
            }
            if (!mayStart(next)) {
                return;
            }
            if (dependencies.isPaused().getAsBoolean()) {
                retryLater();
                return;
            }
            if (!ConnectionLogin.isPublic(next.key().id)) {
                // Again, since the login may have been revoked while the request waited.
                login.require();
                client.onRequest(login.principal(), next.clientId());
                Holder holder = holder(ADMINISTRATIVE.contains(next.key()));
                Failure excess = place == null ? null : place.onRequest(holder);
                if (excess != null) {
                    close(excess.message());
                    return;
                }
                next.memory().setHolder(holder);
            }
            waiting = null;
            if (next.key() == ApiKeys.PRODUCE) {
                context.setClientId(next.clientId());
                context.memory().setHolder(next.memory().holder());
            }
            running.add(next);
            runningBytes += next.sizeBytes();
            next.start(this::advanceSoon);
        }
    }

    private @Nullable Exchange decodeNext() {
        FrameReader.Frame frame = frames.next(maxFrameBytes);
        if (frame == null) {
            return null;
        }
        try {
            boolean isRawToken = login.expectsRawToken();
            if (!isRawToken && !ConnectionLogin.isPublic(frame.bytes().getShort(0))) {
                login.require();
            }
            // A client with a certificate has no login before its first ordinary request.
            frame.memory().setHolder(holder(false));
            return new Exchange(context, dependencies, apis, frame, isRawToken);
        } catch (RuntimeException e) {
            frame.memory().close();
            throw e;
        }
    }

    private boolean mayStart(Exchange next) {
        if (next.key() != ApiKeys.PRODUCE) {
            return running.isEmpty() && unwrittenResponses == 0;
        }
        return running.size() + unwrittenResponses < MAX_PIPELINED_REQUESTS
                && runningBytes < MAX_PIPELINED_BYTES
                && (running.isEmpty() || running.element().key() == ApiKeys.PRODUCE);
    }

    private void writeResponses() {
        boolean wrote = false;
        while (!running.isEmpty() && running.element().isCompleted() && (transfer == null || transfer.isDone())) {
            Exchange exchange = running.remove();
            runningBytes -= exchange.sizeBytes();
            lastProgressNanos = System.nanoTime();
            wrote |= write(exchange);
        }
        if (wrote) {
            channel.flush();
        }
    }

    private boolean write(Exchange exchange) {
        ChannelFuture written = null;
        try {
            // A fetch that was waiting may hold records from after the expiry. A write must still be acknowledged.
            if ((exchange.key() == ApiKeys.FETCH || exchange.key() == ApiKeys.SHARE_FETCH) && login.hasExpired()) {
                close(TOKEN_EXPIRED);
            }
            if (!disconnected && !discarding) {
                List<ByteBuf> chunks = exchange.encode(channel.alloc());
                if (exchange.fileParts().isEmpty()) {
                    for (ByteBuf chunk : chunks) {
                        written = channel.write(chunk);
                    }
                } else {
                    transfer = FileTransfer.start(channel, chunks, exchange.fileParts());
                    written = transfer;
                }
            }
        } catch (BrokerNotAvailableException e) {
            close(String.valueOf(e.getMessage()));
        } catch (RuntimeException | OutOfMemoryError e) {
            LOG.error("Cannot encode the response to version {} of {}", exchange.version(), exchange.key().name, e);
            close("its response could not be encoded");
        } finally {
            if (written == null) {
                exchange.finish();
            }
        }
        if (written == null) {
            return false;
        }
        unwrittenResponses++;
        var _ = written.addListener(_ -> {
            unwrittenResponses--;
            lastProgressNanos = System.nanoTime();
            exchange.finish();
            advance();
        });
        return true;
    }

    private void retryLater() {
        if (!retryScheduled) {
            retryScheduled = true;
            var _ = context.loop()
                    .schedule(
                            () -> {
                                retryScheduled = false;
                                advance();
                            },
                            RETRY_MS,
                            TimeUnit.MILLISECONDS);
        }
    }
}
