package dev.balsa.testkit.json;

/** A control request that cannot be carried out. The message names the cause and a remedy. */
public final class ControlException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** The stable error codes, with their HTTP statuses. */
    public enum Code {
        INVALID_REQUEST(400),
        FORBIDDEN(403),
        NOT_FOUND(404),
        CONFLICT(409),
        INTERNAL(500),
        TIMEOUT(504);

        private final int status;

        Code(int status) {
            this.status = status;
        }

        public int status() {
            return status;
        }
    }

    private final Code code;

    public ControlException(Code code, String message) {
        super(message);
        this.code = code;
    }

    public static ControlException invalid(String message) {
        return new ControlException(Code.INVALID_REQUEST, message);
    }

    public static ControlException notFound(String message) {
        return new ControlException(Code.NOT_FOUND, message);
    }

    public static ControlException conflict(String message) {
        return new ControlException(Code.CONFLICT, message);
    }

    public Code code() {
        return code;
    }
}
