package dev.balsa.chaos.net;

import dev.balsa.chaos.Shell;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * A bridge with one network namespace per broker. Clients run outside the namespaces, at the bridge's address, or on
 * {@linkplain #addClientHost hosts of their own}. A host's id is the last octet of its address. Packets are dropped
 * silently. Requires root, {@code ip}, {@code tc}, {@code ss}, {@code nft} and {@code gcc}.
 *
 * <p>All resources are named after the lab's number, and leftovers of a killed run with that number are removed first.
 * Thread-safe.
 */
public final class NetworkLab implements BrokerNetwork {
    /** The last octet of the clients' address. */
    public static final int CLIENTS = 254;

    private static final int MAX_LAB = 250;
    private static final int PORT = 9092;
    private static final int PEER_PORT = 9192;
    private static final int KAFKA_PORT = 9392;

    private final String name;
    private final String prefix;
    private final int number;
    private final int brokers;
    private final PacketRules rules;
    private final Map<Integer, ImpairedLink> links = new ConcurrentHashMap<>();
    private final Path relay;

    /**
     * An established TCP connection, as a broker sees it.
     *
     * @param host the host at the other end
     * @param port the port at the other end
     * @param bytes the payload so far, in both directions
     */
    public record Connection(int broker, int host, int port, long bytes) {
        /** Whether both describe one connection, possibly at different times. */
        public boolean isSameAs(Connection other) {
            return broker == other.broker && host == other.host && port == other.port;
        }
    }

    private NetworkLab(int number, int brokers, Path relay) {
        this.relay = relay;
        this.name = "balsa" + number;
        this.prefix = "10.213." + number + ".";
        this.number = number;
        this.brokers = brokers;
        this.rules = new PacketRules(name, prefix);
    }

    /**
     * @param number identifies the lab on this machine, from 1 to {@value #MAX_LAB}
     * @param brokers number of brokers; ids start at 1
     * @param scratch directory in which to compile the relay
     */
    public static NetworkLab create(int number, int brokers, Path scratch) throws IOException {
        if (number < 1 || number > MAX_LAB) {
            throw new IllegalArgumentException("a lab needs a number from 1 to " + MAX_LAB + ": " + number);
        }
        NetworkLab lab = new NetworkLab(number, brokers, ImpairedLink.compile(scratch));
        lab.remove();
        try {
            lab.build();
        } catch (IOException e) {
            lab.remove();
            throw e;
        }
        return lab;
    }

    private void build() throws IOException {
        // Fix the MAC address. Otherwise it changes when a device is attached or detached, stalling all client
        // connections.
        String address = String.format(Locale.ROOT, "02:ba:15:a0:%02x:%02x", number, CLIENTS);
        Shell.run("ip", "link", "add", name, "address", address, "type", "bridge", "forward_delay", "0");
        Shell.run("ip", "address", "add", prefix + CLIENTS + "/24", "dev", name);
        Shell.run("ip", "link", "set", name, "up");
        for (int broker = 1; broker <= brokers; broker++) {
            addHost(broker);
        }
        Shell.runWith(rules.script(), "nft", "-f", "-");
    }

    private void addHost(int host) throws IOException {
        String namespace = namespace(host);
        Shell.run("ip", "netns", "add", namespace);
        Shell.run("ip", "link", "add", device(host), "type", "veth", "peer", "name", "eth0", "netns", namespace);
        Shell.run("ip", "link", "set", device(host), "master", name, "up");
        Shell.run("ip", "-n", namespace, "address", "add", prefix + host + "/24", "dev", "eth0");
        Shell.run("ip", "-n", namespace, "link", "set", "eth0", "up");
        Shell.run("ip", "-n", namespace, "link", "set", "lo", "up");
        links.put(host, new ImpairedLink(relay, name, device(host)));
    }

    /** Adds a host with a link of its own, and returns its id. {@link #launcher} starts a process on it. */
    public synchronized int addClientHost() throws IOException {
        int host = links.size() + 1;
        addHost(host);
        for (int broker : brokers()) {
            useCubic(host, broker);
            useCubic(broker, host);
        }
        return host;
    }

    /** Rates on narrow and long links depend on the congestion control, whose default differs between machines. */
    private void useCubic(int from, int to) throws IOException {
        Shell.run("ip", "-n", namespace(from), "route", "add", prefix + to, "dev", "eth0", "congctl", "cubic");
    }

    public List<Integer> brokers() {
        return IntStream.rangeClosed(1, brokers).boxed().toList();
    }

    @Override
    public String endpoint(int broker) {
        return prefix + broker + ":" + PORT;
    }

    @Override
    public String peerEndpoint(int broker) {
        return prefix + broker + ":" + PEER_PORT;
    }

    @Override
    public String kafkaEndpoint(int broker) {
        return prefix + broker + ":" + KAFKA_PORT;
    }

    @Override
    public List<String> launcher(int broker) {
        // `ip netns exec` would copy the mount table, keeping the other brokers' volumes mounted.
        return List.of("nsenter", "--net=/run/netns/" + namespace(broker));
    }

    /**
     * Drops packets from each host in {@code from} to each host in {@code to}, until undone.
     *
     * @param percent share of packets to drop
     */
    public Undo drop(List<Integer> from, List<Integer> to, int percent) throws IOException {
        return dropAll(pairs(from, to, percent));
    }

    /** Drops packets both ways. */
    public Undo cut(List<Integer> some, List<Integer> others) throws IOException {
        List<PacketRules.Drop> drops = new ArrayList<>(pairs(some, others, 100));
        drops.addAll(pairs(others, some, 100));
        return dropAll(drops);
    }

    private static List<PacketRules.Drop> pairs(List<Integer> from, List<Integer> to, int percent) {
        List<PacketRules.Drop> drops = new ArrayList<>();
        for (int source : from) {
            for (int sink : to) {
                if (source != sink) {
                    drops.add(new PacketRules.Drop(source, sink, percent));
                }
            }
        }
        return drops;
    }

    private synchronized Undo dropAll(List<PacketRules.Drop> drops) throws IOException {
        int fault = rules.add(drops);
        Shell.runWith(rules.script(), "nft", "-f", "-");
        return () -> {
            synchronized (this) {
                rules.remove(fault);
                Shell.runWith(rules.script(), "nft", "-f", "-");
            }
        };
    }

    /** Drops the packets of the broker's present connections with these hosts, until undone. */
    public Undo forgetConnections(int broker, List<Integer> hosts) throws IOException {
        List<PacketRules.Drop> drops = new ArrayList<>();
        for (Connection each : connections(broker)) {
            if (hosts.contains(each.host())) {
                drops.add(new PacketRules.Drop(each.host(), broker, 100, "tcp sport " + each.port() + " "));
                drops.add(new PacketRules.Drop(broker, each.host(), 100, "tcp dport " + each.port() + " "));
            }
        }
        return dropAll(drops);
    }

    public List<Connection> connections(int broker) throws IOException {
        String sockets =
                Shell.run("nsenter", "--net=/run/netns/" + namespace(broker), "ss", "-tinOH", "state", "established");
        // The greedy start skips the local address.
        return Pattern.compile("(?m)^.*" + Pattern.quote(prefix) + "(\\d+)]?:(\\d+)(.*)")
                .matcher(sockets)
                .results()
                .map(socket -> new Connection(
                        broker,
                        Integer.parseInt(socket.group(1)),
                        Integer.parseInt(socket.group(2)),
                        sum("bytes_(?:acked|received):", socket.group(3))))
                .toList();
    }

    /**
     * Returns how often the active faults have dropped, held back or relayed a packet of a broker or client host. The
     * count of drops restarts whenever a fault that drops packets begins or ends.
     */
    public long affectedPackets(int host) throws IOException {
        String drops = Shell.run("nft", "list", "table", "bridge", name);
        String queues = Shell.run("tc", "-s", "qdisc", "show", "dev", device(host))
                + Shell.run("tc", "-s", "-n", namespace(host), "qdisc", "show", "dev", "eth0");
        return sum(Pattern.quote(prefix + host) + " .*counter packets ", drops)
                + sum("overlimits ", queues)
                + link(host).relayedFrames();
    }

    /** Adds up the numbers that follow a regular expression. */
    private static long sum(String label, String text) {
        return Pattern.compile(label + "(\\d+)")
                .matcher(text)
                .results()
                .mapToLong(match -> Long.parseLong(match.group(1)))
                .sum();
    }

    /** Limits the host's outbound bandwidth. */
    public Undo limitRate(int host, int kilobitsPerSecond) throws IOException {
        return limitRate("eth0", kilobitsPerSecond, "tc", "-n", namespace(host), "-batch", "-");
    }

    private static Undo limitRate(String device, int kilobitsPerSecond, String... tc) throws IOException {
        String replace = "qdisc replace dev " + device + " root ";
        Shell.runWith(replace + "tbf rate " + kilobitsPerSecond + "kbit burst 16kb latency 400ms\n", tc);
        // Also works if another limit has replaced this one.
        return () -> Shell.runWith(replace + "pfifo\n", tc);
    }

    /** Limits the bandwidth of each of these hosts, in each direction. */
    public Undo narrow(List<Integer> hosts, int kilobitsPerSecond) throws IOException {
        List<Undo> undo = new ArrayList<>();
        for (int host : hosts) {
            undo.add(limitRate(host, kilobitsPerSecond));
            undo.add(limitRate(device(host), kilobitsPerSecond, "tc", "-batch", "-"));
        }
        return Undo.all(undo);
    }

    /** Impairs the links of these hosts, until undone. */
    public Undo impair(List<Integer> ids, Impairment impairment) throws IOException {
        List<Undo> undo = new ArrayList<>();
        for (int id : ids) {
            undo.add(link(id).impair(impairment));
        }
        return Undo.all(undo);
    }

    private ImpairedLink link(int host) {
        ImpairedLink link = links.get(host);
        if (link == null) {
            throw new IllegalArgumentException("there is no host " + host);
        }
        return link;
    }

    /** Resets all of the broker's TCP connections, on both sides. */
    public void resetConnections(int broker) throws IOException {
        // Destroying a socket sends a reset to the peer.
        Shell.run("nsenter", "--net=/run/netns/" + namespace(broker), "ss", "-K", "-t", "state", "established");
    }

    @Override
    public void close() throws IOException {
        for (ImpairedLink link : links.values()) {
            link.close();
        }
        remove();
    }

    private void remove() throws IOException {
        List<String> namespaces = firstWords(Shell.run("ip", "netns", "list")).stream()
                .filter(namespace -> namespace.startsWith(name + "-"))
                .toList();
        for (String namespace : namespaces) {
            for (String pid : firstWords(Shell.run("ip", "netns", "pids", namespace))) {
                ProcessHandle.of(Long.parseLong(pid)).ifPresent(process -> {
                    process.destroyForcibly();
                    process.onExit().join();
                });
            }
        }
        List<String> devices = firstWords(Shell.run("ip", "-brief", "link", "show")).stream()
                .map(link -> link.replaceAll("@.*", ""))
                .toList();
        for (String device : devices) {
            if (device.startsWith(name + "-")) {
                Shell.run("ip", "link", "delete", device);
            }
        }
        for (String namespace : namespaces) {
            Shell.run("ip", "netns", "delete", namespace);
        }
        Shell.runWith(rules.removal(), "nft", "-f", "-");
        // Last, because clients that still run during the JVM's exit would reconnect through the default route.
        if (devices.contains(name)) {
            Shell.run("ip", "link", "delete", name);
        }
    }

    private static List<String> firstWords(String output) {
        return output.lines()
                .map(line -> line.strip().split("\\s+", -1)[0])
                .filter(word -> !word.isEmpty())
                .toList();
    }

    private String namespace(int broker) {
        return name + "-" + broker;
    }

    private String device(int broker) {
        return name + "-" + broker;
    }
}
