package dev.balsa.broker.http;

import dev.balsa.broker.api.memory.HttpBudget;
import dev.balsa.broker.security.ListenerTls;
import org.eclipse.jetty.http.HttpException;
import org.eclipse.jetty.http.HttpField;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.http.MetaData;
import org.eclipse.jetty.http2.ErrorCode;
import org.eclipse.jetty.http2.HTTP2Cipher;
import org.eclipse.jetty.http2.HTTP2Stream;
import org.eclipse.jetty.http2.api.Stream;
import org.eclipse.jetty.http2.api.server.ServerSessionListener;
import org.eclipse.jetty.http2.frames.HeadersFrame;
import org.eclipse.jetty.http2.frames.ResetFrame;
import org.eclipse.jetty.http2.server.HTTP2CServerConnectionFactory;
import org.eclipse.jetty.http2.server.internal.HTTP2ServerConnection;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.WindowRateControl;
import org.eclipse.jetty.server.ConnectionFactory;
import org.eclipse.jetty.server.Connector;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.internal.HttpConnection;
import org.eclipse.jetty.util.Callback;
import org.jspecify.annotations.Nullable;

/** Configures HTTP/1.1 and HTTP/2 for many connections, and charges each one for what Jetty holds of its requests. */
final class HttpProtocols {
    /** A connection keeps its buffer while its call waits. */
    static final int INPUT_BUFFER_BYTES = 2 << 10;

    /** The heap of a parsed header, beside its text. */
    private static final int FIELD_BYTES = 128;

    private HttpProtocols() {}

    /** @param tls null for plaintext */
    static ConnectionFactory[] factories(@Nullable ListenerTls tls) {
        var http = new HttpConfiguration();
        http.setSendServerVersion(false);
        http.setInputBufferSize(INPUT_BUFFER_BYTES);
        http.setMinInputBufferSpace(INPUT_BUFFER_BYTES / 4);
        // The cache would take about 100 KiB of each connection that sends a second request.
        http.setHeaderCacheSize(0);
        // Only the heap has a budget for these buffers.
        http.setUseInputDirectByteBuffers(false);
        http.setUseOutputDirectByteBuffers(false);
        http.addCustomizer((request, _) -> {
            BudgetedConnector.chargeOf(request).touch();
            return request;
        });
        if (tls == null) {
            return new ConnectionFactory[] {new Http1(http), new Http2(http, "h2c")};
        }
        TlsConnectors.configure(http, tls);
        return TlsConnectors.factories(tls, new Http1(http), new Http2(http, "h2"));
    }

    private static final class Http1 extends HttpConnectionFactory {
        Http1(HttpConfiguration http) {
            super(http);
        }

        @Override
        public Connection newConnection(Connector connector, EndPoint endPoint) {
            return configure(new Http1Connection(getHttpConfiguration(), connector, endPoint), connector, endPoint);
        }
    }

    /** Charges the largest headers so far as they arrive, since parsing can make them twenty times larger. */
    private static final class Http1Connection extends HttpConnection {
        /** The part that the charge of every connection includes. */
        private static final int USUAL_HEADER_BYTES = 2 << 10;

        /** The parser keeps a buffer of up to twice the text. */
        private static final int BYTES_PER_CHARACTER = 3;

        private int fields;
        private long chargedBytes = USUAL_HEADER_BYTES;

        Http1Connection(HttpConfiguration http, Connector connector, EndPoint endPoint) {
            super(http, connector, endPoint);
        }

        /** With TLS, Jetty would raise it to the size of a record. */
        @Override
        public int getInputBufferSize() {
            return INPUT_BUFFER_BYTES;
        }

        @Override
        protected RequestHandler newRequestHandler() {
            return new RequestHandler() {
                @Override
                public void messageBegin() {
                    fields = 0;
                    super.messageBegin();
                }

                @Override
                public void parsedHeader(HttpField field) {
                    fields++;
                    charge();
                    super.parsedHeader(field);
                }

                @Override
                public void parsedTrailer(HttpField field) {
                    // Nothing reads trailers, so they need not be kept.
                }
            };
        }

        /** Also covers a header whose end has not arrived. */
        @Override
        public void fillInterested(Callback callback) {
            charge();
            super.fillInterested(callback);
        }

        private void charge() {
            long bytes = (long) getParser().getHeaderLength() * BYTES_PER_CHARACTER + (long) fields * FIELD_BYTES;
            if (bytes > chargedBytes) {
                if (!BudgetedConnector.chargeOf(getEndPoint()).tryGrow(bytes - chargedBytes)) {
                    throw new HttpException.RuntimeException(
                            HttpStatus.TOO_MANY_REQUESTS_429, "this broker has too many connections; retry shortly");
                }
                chargedBytes = bytes;
            }
        }
    }

    private static final class Http2 extends HTTP2CServerConnectionFactory {
        /** The heap of an HTTP/2 session and its header tables, beyond that of an HTTP/1.1 connection. */
        private static final long SESSION_BYTES = 8 << 10;

        /** Measured, with a waiting call and without headers. */
        private static final long STREAM_BYTES = 6 << 10;

        /** Only the budget limits streams. Otherwise a client would queue its short calls behind its waiting ones. */
        private static final int MAX_STREAMS = 1 << 20;

        /** Bounds the bodies that a connection can send while it waits for a login. */
        private static final int WINDOW_BYTES = 128 << 10;

        /** Jetty counts every cancelled call as a sign of abuse, and by default allows 128 per second. */
        private static final int MAX_RESETS_PER_SECOND = 1_000;

        private static final String CHARGE = "balsa.charge";

        Http2(HttpConfiguration http, String protocol) {
            // Jetty raises the input buffer of the configuration to 16 KiB, so HTTP/1 must not share it.
            super(new HttpConfiguration(http), protocol);
            setMaxConcurrentStreams(MAX_STREAMS);
            setInitialSessionRecvWindow(WINDOW_BYTES);
            setInitialStreamRecvWindow(WINDOW_BYTES);
            setRateControlFactory(new WindowRateControl.Factory(MAX_RESETS_PER_SECOND));
            setConnectProtocolEnabled(false);
        }

        /** Only ALPN asks this, and the superclass never agrees. */
        @Override
        public boolean isAcceptable(String protocol, String tlsProtocol, String tlsCipher) {
            return !(HTTP2Cipher.isBlackListProtocol(tlsProtocol) && HTTP2Cipher.isBlackListCipher(tlsCipher));
        }

        @Override
        public Connection newConnection(Connector connector, EndPoint endPoint) {
            var connection = (HTTP2ServerConnection) super.newConnection(connector, endPoint);
            // A connection would keep one for each stream that it has ever had open at once.
            connection.setRecycleHttpChannels(false);
            return connection;
        }

        @Override
        protected ServerSessionListener newSessionListener(Connector connector, EndPoint endPoint) {
            return new ChargedStreams(endPoint);
        }

        private final class ChargedStreams extends HTTPServerSessionListener {
            private final HttpBudget.Connection charge;

            ChargedStreams(EndPoint endPoint) {
                super(endPoint);
                charge = BudgetedConnector.chargeOf(endPoint);
                if (!charge.tryGrow(SESSION_BYTES)) {
                    endPoint.close();
                }
            }

            @Override
            public Stream.@Nullable Listener onNewStream(Stream stream, HeadersFrame frame) {
                long bytes = STREAM_BYTES
                        + ((MetaData.Request) frame.getMetaData())
                                .getHttpURI()
                                .asString()
                                .length();
                for (HttpField field : frame.getMetaData().getHttpFields()) {
                    bytes += FIELD_BYTES
                            + field.getName().length()
                            + field.getValue().length();
                }
                return admit(stream, bytes, Callback.NOOP) ? super.onNewStream(stream, frame) : null;
            }

            /** A malformed request arrives here instead of in {@link #onNewStream}, and gets an error response. */
            @Override
            public void onStreamFailure(Stream stream, Throwable failure, Callback callback) {
                ((HTTP2Stream) stream).setListener(this);
                if (stream.getAttribute(CHARGE) != null || admit(stream, STREAM_BYTES, callback)) {
                    super.onStreamFailure(stream, failure, callback);
                }
            }

            private boolean admit(Stream stream, long bytes, Callback onRejected) {
                if (!charge.tryGrow(bytes)) {
                    stream.reset(new ResetFrame(stream.getId(), ErrorCode.REFUSED_STREAM_ERROR.code), onRejected);
                    return false;
                }
                stream.setAttribute(CHARGE, bytes);
                return true;
            }

            @Override
            public void onClosed(Stream stream) {
                if (stream.removeAttribute(CHARGE) instanceof Long bytes) {
                    charge.shrink(bytes);
                }
            }
        }
    }
}
