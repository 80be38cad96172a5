package dev.balsa.bench.consumergroups;

import dev.balsa.bench.runner.Await;
import dev.balsa.proto.v1.CommitOffsetsRequest;
import dev.balsa.proto.v1.CommitOffsetsResponse;
import dev.balsa.proto.v1.OffsetCommit;
import dev.balsa.proto.v1.OffsetServiceGrpc;
import dev.balsa.proto.v1.OffsetServiceGrpc.OffsetServiceStub;
import dev.balsa.proto.v1.TopicPartition;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;

/** A closed-loop commit load: each simulated consumer keeps one CommitOffsets request in flight. */
final class CommitLoad {

    private final List<OffsetServiceStub> stubs = new ArrayList<>();
    private final LongAdder failures = new LongAdder();
    private final AtomicLong completed = new AtomicLong();
    private final Recorder latencies = new Recorder(3);
    private final String topic;
    private final String prefix;
    private final int offsetsPerCall;
    private volatile boolean running = true;

    /**
     * @param prefix the group name prefix
     * @param count the number of groups, each with one consumer
     * @param offsetsPerCall partitions per commit
     */
    CommitLoad(CoordinatorChannels channels, String topic, String prefix, int count, int offsetsPerCall) {
        this.topic = topic;
        this.offsetsPerCall = offsetsPerCall;
        this.prefix = prefix;
        for (int i = 0; i < count; i++) {
            stubs.add(OffsetServiceGrpc.newStub(channels.to(group(i), i)));
        }
    }

    private String group(int number) {
        return prefix + number;
    }

    /** @return completed requests per second during the measurement */
    double measure(Duration warmUp, Duration duration) throws InterruptedException {
        CountDownLatch stopped = new CountDownLatch(stubs.size());
        for (int i = 0; i < stubs.size(); i++) {
            commit(i, 0, stopped);
        }
        Await.pause(warmUp);
        latencies.reset();
        long before = completed.get();
        long fromNanos = System.nanoTime();
        Await.pause(duration);
        double rate = (completed.get() - before) / Await.secondsSince(fromNanos);
        running = false;
        if (!stopped.await(30, TimeUnit.SECONDS)) {
            throw new IllegalStateException("timed out waiting for in-flight commits");
        }
        return rate;
    }

    /** Returns the number of completed requests, including the warm-up. */
    long completedCount() {
        return completed.get();
    }

    /** In nanoseconds. */
    Histogram latencies() {
        return latencies.getIntervalHistogram();
    }

    long failures() {
        return failures.sum();
    }

    private void commit(int number, long offset, CountDownLatch stopped) {
        if (!running) {
            stopped.countDown();
            return;
        }
        CommitOffsetsRequest.Builder request =
                CommitOffsetsRequest.newBuilder().setGroup(group(number)).setNoForward(true);
        for (int partition = 0; partition < offsetsPerCall; partition++) {
            request.addOffsets(OffsetCommit.newBuilder()
                    .setTarget(TopicPartition.newBuilder().setTopic(topic).setPartition(partition))
                    .setOffset(offset));
        }
        long sentNanos = System.nanoTime();
        stubs.get(number)
                .withDeadlineAfter(30, TimeUnit.SECONDS)
                .commitOffsets(request.build(), new StreamObserver<>() {
                    @Override
                    public void onNext(CommitOffsetsResponse response) {
                        if (response.getOffsets(0).hasError()) {
                            failures.increment();
                        }
                    }

                    @Override
                    public void onError(Throwable thrown) {
                        failures.increment();
                        commit(number, offset, stopped);
                    }

                    @Override
                    public void onCompleted() {
                        latencies.recordValue(System.nanoTime() - sentNanos);
                        completed.incrementAndGet();
                        commit(number, offset + 1, stopped);
                    }
                });
    }
}
