package dev.balsa.broker.http;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpMethod;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/** Serves GET and HEAD of one path, with content that is computed for each request. */
final class ReadOnlyHandler extends Handler.Abstract {
    record Reply(int status, String contentType, byte[] body) {
        static Reply text(int status, String text) {
            return new Reply(status, "text/plain; charset=utf-8", (text + "\n").getBytes(StandardCharsets.UTF_8));
        }
    }

    interface Resource {
        Reply get() throws IOException;
    }

    private final String path;
    private final Resource resource;

    ReadOnlyHandler(String path, Resource resource) {
        this.path = path;
        this.resource = resource;
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) throws IOException {
        if (!path.equals(Request.getPathInContext(request))) {
            return false;
        }
        respond(request, resource, response, callback);
        return true;
    }

    static void respond(Request request, Resource resource, Response response, Callback callback) throws IOException {
        boolean isRead = HttpMethod.GET.is(request.getMethod()) || HttpMethod.HEAD.is(request.getMethod());
        send(isRead ? resource.get() : Reply.text(HttpStatus.METHOD_NOT_ALLOWED_405, "use GET"), response, callback);
    }

    static void send(Reply reply, Response response, Callback callback) {
        response.setStatus(reply.status());
        response.getHeaders()
                .put(HttpHeader.ALLOW, "GET, HEAD")
                .put(HttpHeader.CACHE_CONTROL, "no-store")
                .put(HttpHeader.CONTENT_TYPE, reply.contentType());
        response.write(true, ByteBuffer.wrap(reply.body()), callback);
    }
}
