package dev.balsa.broker.api.routing;

import dev.balsa.broker.api.access.Access;
import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.controller.ControllerCommand;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.Principal;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.broker.security.access.SecurityImage;
import dev.balsa.common.error.ErrorReason;
import java.time.InstantSource;

/**
 * The client for which a broker creates a topic automatically.
 *
 * @param host its IP address, or empty if unknown
 * @param isRestricted whether ACLs apply to it
 * @param owner see {@link Access#metadataOwner}
 */
public record TopicCreator(Principal principal, String host, boolean isRestricted, String owner) {
    static TopicCreator of(Access access) {
        return new TopicCreator(
                access.context().principal(),
                access.context().clientHost(),
                access.isRestricted(),
                access.metadataOwner());
    }

    /** Adds the condition that the client may still create the topic when the controller decides. */
    ControllerCommand authorized(ControllerCommand.CreateTopic create, InstantSource wallClock) {
        var allowed = new ControllerCommand.Conditional(
                image -> {
                    AccessControl.requireUnexpired(principal, wallClock);
                    requireCreate(image.security(), create.name());
                },
                create);
        return new ControllerCommand.Owned(owner, AccessControl.onBehalfOf(principal, allowed));
    }

    private void requireCreate(SecurityImage security, String topic) throws FailureException {
        if (isRestricted
                && !security.allows(principal.name(), host, AclOperation.CREATE, Resource.topic(topic))
                && !security.allows(principal.name(), host, AclOperation.CREATE, Resource.CLUSTER)) {
            throw new FailureException(
                    ErrorReason.TOPIC_AUTHORIZATION_FAILED,
                    "the principal may not create the topic; an administrator can allow it with `balsa acl add`");
        }
    }
}
