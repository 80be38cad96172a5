package dev.balsa.broker.server;

import com.sun.management.HotSpotDiagnosticMXBean;
import dev.balsa.broker.limit.HeapBudget;
import dev.balsa.broker.peer.transport.EventLoops;
import dev.balsa.broker.peer.transport.NettyRaftChannels;
import dev.balsa.broker.peer.transport.RaftChannels;
import dev.balsa.broker.replication.store.RocksStateStore;
import dev.balsa.broker.replication.store.StateStore;
import dev.balsa.broker.security.BrokerSecurity;
import dev.balsa.log.LogDirectories;
import dev.balsa.log.LogStoreSettings;
import dev.balsa.log.io.FileIo;
import dev.balsa.raft.runtime.HostDependencies;
import dev.balsa.raft.runtime.HostSettings;
import dev.balsa.raft.runtime.MultiRaftHost;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** The production platform, with real threads, disks and sockets. */
class SystemPlatform implements BrokerPlatform {
    private static final int IDLE_SECONDS = 10;

    @Override
    public ScheduledExecutorService timer(String name) {
        ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(
                1, Thread.ofPlatform().name(name).daemon().factory());
        timer.setRemoveOnCancelPolicy(true);
        timer.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        return timer;
    }

    @Override
    public ExecutorService workers(String name, int threads, int queueCapacity) {
        ThreadPoolExecutor pool = new ThreadPoolExecutor(
                threads,
                threads,
                IDLE_SECONDS,
                TimeUnit.SECONDS,
                queueCapacity == 0 ? new LinkedBlockingQueue<>() : new ArrayBlockingQueue<>(queueCapacity),
                Thread.ofPlatform().name(name, 0).daemon().factory());
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }

    @Override
    public void runDetached(String name, Runnable task) {
        Thread.ofPlatform().name(name).daemon().start(task);
    }

    @Override
    public LogDirectories logs(FileIo files, List<Path> directories, LogStoreSettings settings) throws IOException {
        return LogDirectories.open(files, directories, settings);
    }

    @Override
    public StateStore state(FileIo files, Path directory, HeapBudget heap) throws IOException {
        return RocksStateStore.open(files, directory, heap.fit(RocksStateStore.MEMORY_BYTES));
    }

    @Override
    public MultiRaftHost host(HostSettings settings, HostDependencies dependencies, RaftChannels channels) {
        return MultiRaftHost.sharing(((NettyRaftChannels) channels).loopExecutors(), settings, dependencies);
    }

    @Override
    public BrokerNetwork network(BrokerSecurity security) {
        return new NettyNetwork(EventLoops.forCores(Runtime.getRuntime().availableProcessors()), security);
    }

    @Override
    public long heapBytes() {
        return Runtime.getRuntime().maxMemory();
    }

    @Override
    public long directMemoryBytes() {
        long configured = Long.parseLong(ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class)
                .getVMOption("MaxDirectMemorySize")
                .getValue());
        return configured > 0 ? configured : Runtime.getRuntime().maxMemory();
    }
}
