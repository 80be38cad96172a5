package dev.balsa.broker.queue.api;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.access.Access;
import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.api.memory.MemoryAccount;
import dev.balsa.broker.config.GroupOptions;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.DeadLetterOwner;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.metadata.ShareOptions;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.broker.queue.config.QueueKeys;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.Principal;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.broker.security.access.ResourceType;
import java.util.Optional;

/** Lets brokers copy only what the {@link DeadLetterOwner} could copy itself. Thread-safe. */
record DeadLetterRights(MetadataSource metadata, AccessControl accessControl, MemoryAccount memory) {
    private static final String OPTION = GroupOptions.DEAD_LETTER_TOPIC.name();

    /** Returns the owner as the caller of the write, if it may read the source and write the target now. */
    RequestContext authorize(DeadLetterWriter.Origin origin, String target) throws FailureException {
        MetadataImage image = metadata.image();
        // The rights of one topic's owner say nothing about the previous topic.
        if (!ShareOptions.get(image, origin.group(), GroupOptions.DEAD_LETTER_TOPIC)
                .equals(target)) {
            throw Failures.noLeader("the group's dead-letter topic is being changed")
                    .toException();
        }
        return check(image, origin.group(), origin.topic(), target, DeadLetterRights::allowsWrite);
    }

    /** Decides one right of a principal. */
    interface Rule {
        boolean allows(Access access, AclOperation operation, Resource resource);
    }

    private static boolean allowsWrite(Access access, AclOperation operation, Resource resource) {
        access.logIfNotGranted(operation, resource);
        return access.allows(operation, resource);
    }

    /** Returns the owner, if the rule lets the group's dead letters go from the source to the target. */
    RequestContext check(MetadataImage image, String group, String source, String target, Rule rule)
            throws FailureException {
        DeadLetterOwner owner =
                authorOf(image, group, OPTION).orElseGet(() -> new DeadLetterOwner(Principal.ANONYMOUS.name(), ""));
        RequestContext context = contextOf(owner);
        Access access = accessControl.of(context);
        require(access, AclOperation.READ, source, rule);
        require(access, AclOperation.WRITE, target, rule);
        for (String option : QueueKeys.FAILURE_OPTIONS) {
            DeadLetterOwner author = authorOf(image, group, option).orElse(owner);
            if (!author.equals(owner)) {
                requireNoLeak(author, option, source, target, rule);
            }
        }
        return context;
    }

    /** A mirror's own permissions would let any user of the source who may set the option read the group's topics. */
    private Optional<DeadLetterOwner> authorOf(MetadataImage image, String group, String option)
            throws FailureException {
        Optional<DeadLetterOwner> author = DeadLetterOwner.of(image, group, option);
        if (!author.equals(Optional.of(DeadLetterOwner.UNKNOWN))) {
            return author;
        } else if (!accessControl.settings().isEnabled()) {
            return Optional.empty();
        }
        throw new FailureException(
                ResourceType.TOPIC.denial(),
                "a mirror has copied the group's " + option
                        + ", so no principal's ACLs apply to it; check its value, and"
                        + " set it again with `balsa config alter --group` as a principal that may READ the queue's topic");
    }

    private RequestContext contextOf(DeadLetterOwner client) {
        return new OwnerContext(new Principal(client.principal(), /* credentialId= */ 0), client.host(), memory);
    }

    /** Short locks or a low delivery limit can send all records to where their author can read them. */
    private void requireNoLeak(DeadLetterOwner author, String option, String source, String target, Rule rule)
            throws FailureException {
        Access access = accessControl.of(contextOf(author));
        Resource resource = Resource.topic(source);
        if (access.isGranted(AclOperation.READ, Resource.topic(target))
                && !rule.allows(access, AclOperation.READ, resource)) {
            throw new FailureException(
                    resource.type().denial(),
                    "principal " + TopicName.quoted(author.principal()) + ", which has set the group's "
                            + option
                            + ", may read the dead letters but is not allowed the operation READ on topic "
                            + TopicName.quoted(source)
                            + "; allow it with `balsa acl add`, or set that option again as another principal");
        }
    }

    /** Health reports a denial. The audit log does not, because the retries would crowd out those of clients. */
    private static void require(Access access, AclOperation operation, String topic, Rule rule)
            throws FailureException {
        Resource resource = Resource.topic(topic);
        if (!rule.allows(access, operation, resource)) {
            throw new FailureException(
                    resource.type().denial(),
                    "principal "
                            + TopicName.quoted(access.context().principal().name())
                            + ", which has set it, is not allowed the operation " + operation + " on topic "
                            + TopicName.quoted(topic) + "; allow it with `balsa acl add`, or set the group's "
                            + OPTION + " again as a principal with both READ on the queue's topic and WRITE");
        }
    }

    private record OwnerContext(Principal principal, String clientHost, MemoryAccount memory)
            implements RequestContext {
        @Override
        public String listener() {
            return PEER_LISTENER;
        }

        @Override
        public long remainingNanos() {
            return Long.MAX_VALUE;
        }

        @Override
        public boolean isCancelled() {
            return false;
        }

        @Override
        public void onCancel(Runnable handler) {}
    }
}
