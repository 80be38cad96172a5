package dev.balsa.broker.peer.transport;

import io.grpc.netty.shaded.io.netty.channel.EventLoop;
import java.lang.System.Logger.Level;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;

/** A Netty event loop as the thread of Raft connections. */
record NettyPeerThread(EventLoop loop) implements PeerThread {
    @Override
    public void execute(Runnable task) {
        submit(loop, task);
    }

    /** Netty runs ordinary tasks for up to a second before it polls, but a scheduled task only after a poll. */
    @Override
    public void executeAfterPoll(Runnable task) {
        submit(
                each -> {
                    var _ = loop.schedule(each, 0, TimeUnit.NANOSECONDS);
                },
                task);
    }

    private static void submit(Executor executor, Runnable task) {
        try {
            executor.execute(task);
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
