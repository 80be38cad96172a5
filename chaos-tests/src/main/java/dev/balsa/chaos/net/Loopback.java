package dev.balsa.chaos.net;

import dev.balsa.broker.config.PortBlock;
import dev.balsa.cli.local.LocalPorts;
import java.io.IOException;
import java.util.List;

/** Loopback ports, for machines without network namespaces. Supports no network faults. */
public final class Loopback implements BrokerNetwork {
    private final PortBlock block;
    private final LocalPorts ports;

    /** @throws IOException if no range of ports is free */
    public Loopback() throws IOException {
        this.block = PortBlock.reserve();
        this.ports = new LocalPorts(block.first());
    }

    @Override
    public String endpoint(int broker) {
        return ports.endpoint(broker);
    }

    @Override
    public String peerEndpoint(int broker) {
        return ports.peerEndpoint(broker);
    }

    @Override
    public String kafkaEndpoint(int broker) {
        return ports.kafkaEndpoint(broker);
    }

    @Override
    public List<String> launcher(int broker) {
        return List.of();
    }

    @Override
    public void close() {
        block.close();
    }
}
