package dev.balsa.broker.server;

import dev.balsa.broker.access.Principal;
import dev.balsa.broker.access.ScramCredential;
import dev.balsa.broker.access.ScramUser;
import dev.balsa.broker.error.ErrorReason;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.security.UserDirectory;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Looks users up in the metadata of a node's current broker. */
record NodeUsers(Node node) implements UserDirectory {
    private static final Logger LOG = LoggerFactory.getLogger(NodeUsers.class);

    @Override
    public @Nullable Principal verify(String user, String password) throws FailureException {
        Broker broker = node.broker();
        if (broker == null || !broker.isReady()) {
            throw Failure.of(ErrorReason.AUTHENTICATION_UNAVAILABLE, "this broker has not loaded the current users yet")
                    .toException();
        }
        ScramUser known = broker.image().security().user(user);
        ScramCredential credential = known == null
                ? ScramCredential.unmatchable()
                : known.credentials().getFirst();
        return credential.matches(password) ? credential.principal(user) : null;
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
        LOG.warn("Failed login of '{}' from {} on the {} listener: {}", user, host, listener, cause);
    }
}
