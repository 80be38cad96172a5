package dev.balsa.cli.local;

import java.util.List;
import java.util.stream.IntStream;

/**
 * The loopback addresses of the brokers of a local cluster.
 *
 * @param first client port of broker 1; further brokers use consecutive ports, peer ports are 100 higher, HTTP ports
 *     200 and Kafka ports 300
 */
public record LocalPorts(int first) {
    private static final int PEER = 100;
    private static final int HTTP = 200;
    private static final int KAFKA = 300;

    public String endpoint(int brokerId) {
        return endpoint(0, brokerId);
    }

    private String endpoint(int offset, int brokerId) {
        return "127.0.0.1:" + (first + offset + brokerId - 1);
    }

    public String peerEndpoint(int brokerId) {
        return endpoint(PEER, brokerId);
    }

    String httpEndpoint(int brokerId) {
        return endpoint(HTTP, brokerId);
    }

    public String kafkaEndpoint(int brokerId) {
        return endpoint(KAFKA, brokerId);
    }

    /** Returns every port of brokers 1 to {@code brokers}. */
    List<Integer> all(int brokers) {
        return IntStream.range(first, first + brokers)
                .flatMap(port -> IntStream.of(port, port + PEER, port + HTTP, port + KAFKA))
                .boxed()
                .toList();
    }
}
