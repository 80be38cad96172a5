package dev.balsa.chaos.net;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.Requirement;
import dev.balsa.chaos.Shell;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Echoes datagrams off a broker's namespace, and checks that they are delayed, duplicated or reordered only as
 * configured.
 */
@Tag("full")
@Timeout(60)
class ImpairedLinkTest {
    private static final Path HOME = Path.of("target/chaos/link-relay").toAbsolutePath();
    private static final int NUMBER = 32;
    private static final int PORT = 9_000;
    /** Few enough to fit in a socket buffer when duplicated in both directions. */
    private static final int DATAGRAMS = 60;

    private static final int ROUNDS = 4;
    private static final int QUIET_MS = 500;

    private NetworkLab lab;
    private Process echo;

    /** The echoed datagram numbers in arrival order, and the latency of the first. */
    private record Echoes(List<Integer> numbers, double firstMs) {
        int overtaken() {
            int count = 0;
            for (int i = 1; i < numbers.size(); i++) {
                count += numbers.get(i) < numbers.get(i - 1) ? 1 : 0;
            }
            return count;
        }

        int distinct() {
            return new HashSet<>(numbers).size();
        }
    }

    @BeforeAll
    static void requireLab() {
        Requirement.lab(HOME);
    }

    @BeforeEach
    void startEcho() throws IOException {
        Files.createDirectories(HOME);
        lab = NetworkLab.create(NUMBER, 2, HOME);
        List<String> command = new ArrayList<>(lab.launcher(1));
        command.addAll(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp",
                System.getProperty("java.class.path"),
                EchoMain.class.getName(),
                "10.213." + NUMBER + ".1",
                Integer.toString(PORT)));
        echo = new ProcessBuilder(command).redirectErrorStream(true).start();
        assertEquals("ready\n", new String(echo.getInputStream().readNBytes(6), StandardCharsets.US_ASCII));
    }

    @AfterEach
    void end() throws IOException {
        if (echo != null) {
            echo.destroyForcibly().onExit().join();
        }
        if (lab != null) {
            lab.close();
        }
    }

    private static Echoes ping(int datagrams) throws IOException {
        InetSocketAddress target = new InetSocketAddress(InetAddress.getByName("10.213." + NUMBER + ".1"), PORT);
        try (DatagramSocket socket = new DatagramSocket()) {
            socket.setReceiveBufferSize(4 << 20);
            socket.setSoTimeout(QUIET_MS);
            long startNanos = System.nanoTime();
            for (int number = 0; number < datagrams; number++) {
                byte[] bytes = ByteBuffer.allocate(64).putInt(number).array();
                socket.send(new DatagramPacket(bytes, bytes.length, target));
            }
            List<Integer> numbers = new ArrayList<>();
            double firstMs = 0;
            while (true) {
                DatagramPacket packet = new DatagramPacket(new byte[1500], 1500);
                try {
                    socket.receive(packet);
                } catch (SocketTimeoutException quiet) {
                    return new Echoes(numbers, firstMs);
                }
                if (numbers.isEmpty()) {
                    firstMs = (System.nanoTime() - startNanos) / 1e6;
                }
                numbers.add(ByteBuffer.wrap(packet.getData()).getInt());
            }
        }
    }

    private static void assertUntouched() throws IOException {
        Echoes responses = ping(DATAGRAMS);
        assertEquals(DATAGRAMS, responses.numbers().size());
        assertEquals(0, responses.overtaken());
    }

    @Test
    void delayedFramesAreLateAndInOrder() throws IOException {
        assertUntouched();
        Undo undo = lab.impair(List.of(1), Impairment.delay(60, 20));
        Echoes late = ping(DATAGRAMS);
        assertEquals(DATAGRAMS, late.numbers().size());
        assertEquals(0, late.overtaken());
        assertTrue(late.firstMs() >= 120, () -> "the first response arrived after " + late.firstMs() + " ms");
        undo.undo();
        assertUntouched();
        assertTrue(ping(1).firstMs() < 120);
    }

    @Test
    void someFramesAreDuplicated() throws IOException {
        Undo undo = lab.impair(List.of(1), Impairment.duplicate(50));
        Echoes responses = ping(DATAGRAMS);
        assertEquals(DATAGRAMS, responses.distinct());
        assertTrue(
                responses.numbers().size() > DATAGRAMS * 3 / 2,
                () -> responses.numbers().size() + " responses");
        undo.undo();
        assertUntouched();
    }

    @Test
    void someFramesAreReordered() throws IOException {
        Undo undo = lab.impair(List.of(1), Impairment.reorder(20));
        // Reordering is random: a single round of 60 frames has had as few as five.
        int overtaken = 0;
        for (int round = 0; round < ROUNDS; round++) {
            Echoes responses = ping(DATAGRAMS);
            assertEquals(DATAGRAMS, responses.distinct());
            assertEquals(DATAGRAMS, responses.numbers().size());
            overtaken += responses.overtaken();
        }
        assertTrue(overtaken > 5 * ROUNDS, overtaken + " were overtaken");
        undo.undo();
        assertUntouched();
    }

    @Test
    void impairmentsCombineAndHealIndependently() throws IOException {
        Undo delay = lab.impair(List.of(1), Impairment.delay(60, 0));
        Undo duplicate = lab.impair(List.of(1), Impairment.duplicate(100));
        Echoes both = ping(20);
        assertEquals(80, both.numbers().size());
        assertTrue(both.firstMs() >= 120);
        delay.undo();
        Echoes twice = ping(20);
        assertEquals(80, twice.numbers().size());
        assertTrue(twice.firstMs() < 120);
        duplicate.undo();
        assertUntouched();
    }

    @Test
    void cutsApplyToImpairedLinks() throws IOException {
        Undo undo = lab.impair(List.of(1), Impairment.delay(1, 0));
        Undo cut = lab.cut(List.of(1), List.of(NetworkLab.CLIENTS));
        assertEquals(0, ping(3).numbers().size());
        cut.undo();
        assertEquals(3, ping(3).numbers().size());
        undo.undo();
    }

    @Test
    void closeRemovesImpairedLinks() throws IOException {
        lab.impair(List.of(1, 2), Impairment.delay(10, 0));
        lab.close();
        assertFalse(Shell.run("ip", "-brief", "link", "show").contains("balsa" + NUMBER));
        assertFalse(ProcessHandle.current()
                .children()
                .anyMatch(child -> child.info().command().orElse("").endsWith("link-relay")));
    }
}
