package dev.balsa.console;

import dev.balsa.broker.error.FailureException;

/**
 * One operation of the console.
 *
 * @param method {@code POST} if it changes anything, otherwise {@code GET}
 */
record Route(String method, String path, String mediaType, Action action) {
    static final String JSON = "application/json";
    static final String BINARY = "application/octet-stream";

    /** May block. Returns the bytes of a binary response, or an object to encode as JSON. */
    interface Action {
        Object run(Call call) throws FailureException;
    }

    static Route get(String path, Action action) {
        return new Route("GET", path, JSON, action);
    }

    static Route post(String path, Action action) {
        return new Route("POST", path, JSON, action);
    }

    static Route download(String path, Action action) {
        return new Route("GET", path, BINARY, action);
    }

    boolean changesState() {
        return !method.equals("GET");
    }
}
