package dev.balsa.client.net;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class BrokerChannelsTest {
    private final List<String> closed = new ArrayList<>();
    private final BrokerChannels channels = new BrokerChannels(SelfDiscardingChannel::new);

    /** A channel that discards itself during shutdown, as a failing call would. */
    private final class SelfDiscardingChannel extends ManagedChannel {
        private final String endpoint;

        SelfDiscardingChannel(String endpoint) {
            this.endpoint = endpoint;
        }

        @Override
        public ManagedChannel shutdownNow() {
            closed.add(endpoint);
            channels.discard(endpoint, this);
            return this;
        }

        @Override
        public ManagedChannel shutdown() {
            return this;
        }

        @Override
        public boolean isShutdown() {
            return false;
        }

        @Override
        public boolean isTerminated() {
            return false;
        }

        @Override
        public boolean awaitTermination(long timeout, TimeUnit unit) {
            return true;
        }

        @Override
        public <Q, A> ClientCall<Q, A> newCall(MethodDescriptor<Q, A> method, CallOptions options) {
            throw new UnsupportedOperationException();
        }

        @Override
        public String authority() {
            return endpoint;
        }
    }

    @Test
    void allowsDiscardDuringClose() {
        for (String endpoint : List.of("a:1", "b:1", "c:1")) {
            assertEquals(endpoint, channels.get(endpoint).authority());
        }
        channels.close();
        assertEquals(3, closed.size());
        assertThrows(IllegalStateException.class, () -> channels.get("a:1"));
    }
}
