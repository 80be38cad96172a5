package dev.balsa.console;

import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** An HTTP response. */
record Reply(int status, String head, byte[] body) {
    /** Uses a socket, since HTTP clients do not let a caller set Host. */
    static Reply request(int port, String requestLine, String body, String... headers) throws IOException {
        try (Socket socket = new Socket("127.0.0.1", port)) {
            socket.setSoTimeout(60_000);
            // HTTP/1.0 responses are never chunked.
            String request = requestLine + " HTTP/1.0\r\n" + String.join("\r\n", headers) + "\r\nContent-Length: "
                    + body.length() + "\r\n\r\n" + body;
            socket.getOutputStream().write(request.getBytes(StandardCharsets.ISO_8859_1));
            byte[] response = socket.getInputStream().readAllBytes();
            String head = new String(response, StandardCharsets.ISO_8859_1).split("\r\n\r\n", 2)[0];
            return new Reply(
                    Integer.parseInt(head.split(" ", 3)[1]),
                    head,
                    Arrays.copyOfRange(response, head.length() + 4, response.length));
        }
    }

    String text() {
        return new String(body, StandardCharsets.UTF_8);
    }
}
