package dev.balsa.broker.peer.transport;

import dev.balsa.broker.peer.PeerRoutes;
import dev.balsa.common.net.Endpoint;
import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import java.util.List;

/**
 * An outbound socket that takes the current detour to its target, if there is one.
 *
 * @param nextHop the endpoint that the socket is connected to
 */
record RoutedSocket(PeerSocket socket, String target, String nextHop) {
    /**
     * Starts to connect, on the loop's thread. The listener can write its first frame once the socket has opened.
     *
     * @param path the brokers that have passed the connection on so far
     */
    static RoutedSocket open(
            TransportDependencies dependencies,
            String target,
            int loop,
            List<Integer> path,
            PeerSocket.Listener listener) {
        String nextHop = dependencies.routes().nextHop(target);
        boolean isDetour = !nextHop.equals(target);
        PeerSocket socket = dependencies.channels().open(Endpoint.parse(nextHop), loop);
        socket.listen(new PeerSocket.Listener() {
            @Override
            public void onOpened() {
                socket.write(socket.allocator().ioBuffer(Integer.BYTES).writeInt(FrameCodec.PREFACE));
                if (isDetour) {
                    FrameCodec.write(socket, new Frame.DetourRequest(target, loop, path));
                }
                listener.onOpened();
            }

            @Override
            public void onBytes(ByteBuf bytes) {
                listener.onBytes(bytes);
            }

            @Override
            public void onWritable() {
                listener.onWritable();
            }

            // Hides why a detour was lost. A reset would pass for a crash of the target, which starts elections.
            @Override
            public void onClosed(Status status) {
                listener.onClosed(
                        isDetour
                                ? Status.UNAVAILABLE.withDescription("on a detour: " + status.getDescription())
                                : status);
            }
        });
        return new RoutedSocket(socket, target, nextHop);
    }

    boolean isOutdated(PeerRoutes routes) {
        return !routes.nextHop(target).equals(nextHop);
    }
}
