package dev.balsa.broker.server;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;

/**
 * A TCP proxy that stalls a connection at the packet containing a given text, like repeated packet loss. The packet is
 * delivered later, even if the client has disconnected. Other connections are unaffected.
 */
final class StallingRelay implements AutoCloseable {
    private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private final List<Socket> sockets = new CopyOnWriteArrayList<>();
    private final CountDownLatch stallEnded = new CountDownLatch(1);
    private final StringBuffer lateResponses = new StringBuffer();
    private final int brokerPort;
    private final String text;

    StallingRelay(int brokerPort, String text) throws IOException {
        this.brokerPort = brokerPort;
        this.text = text;
        Thread.ofVirtual().start(this::accept);
    }

    /** The address for clients. */
    String address() {
        return "127.0.0.1:" + listener.getLocalPort();
    }

    /** Delivers the stalled packet. */
    void endStall() {
        stallEnded.countDown();
    }

    /** The broker's output on the stalled connection since the stall ended. */
    String lateResponses() {
        return lateResponses.toString();
    }

    private void accept() {
        try {
            while (true) {
                Socket client = keep(listener.accept());
                Connection connection =
                        new Connection(client, keep(new Socket(InetAddress.getLoopbackAddress(), brokerPort)));
                Thread.ofVirtual().start(connection::forwardRequests);
                Thread.ofVirtual().start(connection::forwardResponses);
            }
        } catch (IOException e) {
            // The test is over.
        }
    }

    private Socket keep(Socket socket) {
        sockets.add(socket);
        return socket;
    }

    @Override
    public void close() throws IOException {
        listener.close();
        for (Socket socket : sockets) {
            socket.close();
        }
    }

    private final class Connection {
        private final Socket client;
        private final Socket broker;
        private volatile boolean isLate;

        Connection(Socket client, Socket broker) {
            this.client = client;
            this.broker = broker;
        }

        void forwardRequests() {
            byte[] bytes = new byte[1 << 16];
            try {
                InputStream requests = client.getInputStream();
                for (int count = requests.read(bytes); count >= 0 && !isLate; count = requests.read(bytes)) {
                    if (read(bytes, count).contains(text)) {
                        stallEnded.await();
                        isLate = true;
                    }
                    broker.getOutputStream().write(bytes, 0, count);
                }
            } catch (IOException | InterruptedException e) {
                // One side closed the connection.
            }
        }

        void forwardResponses() {
            byte[] bytes = new byte[1 << 16];
            try {
                InputStream responses = broker.getInputStream();
                for (int count = responses.read(bytes); count >= 0; count = responses.read(bytes)) {
                    if (isLate) {
                        lateResponses.append(read(bytes, count));
                    } else {
                        client.getOutputStream().write(bytes, 0, count);
                    }
                }
            } catch (IOException e) {
                // One side closed the connection.
            }
        }

        private static String read(byte[] bytes, int count) {
            return new String(bytes, 0, count, StandardCharsets.ISO_8859_1);
        }
    }
}
