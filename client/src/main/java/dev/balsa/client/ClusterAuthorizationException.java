package dev.balsa.client;

/** The principal is not allowed this operation on the cluster. */
public final class ClusterAuthorizationException extends AuthorizationException {
    private static final long serialVersionUID = 1L;

    public ClusterAuthorizationException(String message, boolean definitelyNotWritten) {
        super("CLUSTER_AUTHORIZATION_FAILED", message, definitelyNotWritten);
    }
}
