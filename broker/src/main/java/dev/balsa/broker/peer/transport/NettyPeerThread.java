package dev.balsa.broker.peer.transport;

import io.grpc.netty.shaded.io.netty.channel.EventLoop;
import java.lang.System.Logger.Level;
import java.util.concurrent.RejectedExecutionException;

/** A Netty event loop as the thread of Raft connections. */
record NettyPeerThread(EventLoop loop) implements PeerThread {
    @Override
    public void execute(Runnable task) {
        try {
            loop.execute(task);
        } catch (RejectedExecutionException stopped) {
            System.getLogger(NettyPeerThread.class.getName())
                    .log(Level.DEBUG, "Skipped a task of a Raft connection, whose thread has stopped");
        }
    }

    @Override
    public boolean isCurrent() {
        return loop.inEventLoop();
    }
}
