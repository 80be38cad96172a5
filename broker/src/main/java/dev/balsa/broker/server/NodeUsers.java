package dev.balsa.broker.server;

import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.security.UserDirectory;
import dev.balsa.broker.security.access.Principal;
import dev.balsa.broker.security.access.ScramUser;
import dev.balsa.common.error.ErrorReason;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Looks users up in the metadata of a node's current broker. */
record NodeUsers(Node node) implements UserDirectory {
    private static final Logger LOG = LoggerFactory.getLogger(NodeUsers.class);

    @Override
    public @Nullable Principal verify(String user, String password) throws FailureException {
        return loaded().access().verifyPassword(user, password);
    }

    @Override
    public long credentialId(String name) throws FailureException {
        ScramUser user = loaded().image().security().user(name);
        return user == null ? 0 : user.credentials().getFirst().id();
    }

    private Broker loaded() throws FailureException {
        Broker broker = node.broker();
        if (broker == null || !broker.access().isLoaded()) {
            throw new FailureException(
                    ErrorReason.AUTHENTICATION_UNAVAILABLE, "this broker has not loaded the current users yet");
        }
        return broker;
    }

    @Override
    public boolean isCurrent(Principal principal) {
        if (principal.credentialId() == 0) {
            return true;
        }
        Broker broker = node.broker();
        return broker != null && broker.image().security().isCurrent(principal);
    }

    @Override
    public void onLoginFailed(String user, String host, String listener, String cause) {
        Broker broker = node.broker();
        if (broker == null) {
            LOG.warn("Failed login of '{}' from {} on the {} listener: {}", user, host, listener, cause);
        } else {
            broker.access().audit().loginFailed(user, host, listener, cause);
        }
    }
}
