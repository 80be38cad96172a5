package dev.balsa.broker.api.access;

import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.limit.FairShares;
import dev.balsa.broker.limit.Holder;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.AuditLog;
import dev.balsa.broker.security.access.Principal;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.broker.security.access.ResourceType;
import dev.balsa.broker.security.access.SecurityImage;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The rights of one request's principal, as of one metadata image. Thread-safe. */
public final class Access {
    private final RequestContext context;
    private final SecurityImage security;
    private final Enforcement enforcement;
    private final boolean isAudited;
    private final AuditLog audit;

    Access(RequestContext context, SecurityImage security, Enforcement enforcement, boolean isAudited, AuditLog audit) {
        this.isAudited = isAudited;
        this.context = context;
        this.security = security;
        this.enforcement = enforcement;
        this.audit = audit;
    }

    /** False for a super user, and if authorization is disabled or only logs. */
    public boolean isRestricted() {
        return enforcement == Enforcement.ON;
    }

    /** For filtering a listing: a denial is not audited. */
    public boolean allows(AclOperation operation, Resource resource) {
        return !isRestricted() || isGranted(operation, resource);
    }

    /** Like {@link #allows}, but a broker that only logs gives the result that it would enforce. */
    public boolean isGranted(AclOperation operation, Resource resource) {
        return enforcement == Enforcement.OFF
                || security.allows(context.principal().name(), context.clientHost(), operation, resource);
    }

    /** On a broker that only logs, audits the operation if the ACLs would deny it. */
    public void logIfNotGranted(AclOperation operation, Resource resource) {
        if (enforcement == Enforcement.LOG_ONLY && !isGranted(operation, resource)) {
            audit.wouldDeny(client(), operation, resource);
        }
    }

    /**
     * Returns null if the operation is allowed. Otherwise audits the denial and returns it; it does not reveal whether
     * the resource exists.
     */
    public @Nullable Failure denial(AclOperation operation, Resource resource) {
        logIfNotGranted(operation, resource);
        return allows(operation, resource) ? null : deny(operation, resource, subject(resource));
    }

    /**
     * Like {@link #denial}, for a resource whose name is not in the request. The denial names it only if the principal
     * may describe it.
     *
     * @param alias stands for the resource otherwise
     */
    @Nullable
    public Failure denialOfUnnamed(AclOperation operation, Resource resource, String alias) {
        logIfNotGranted(operation, resource);
        if (allows(operation, resource)) {
            return null;
        }
        return deny(operation, resource, allows(AclOperation.DESCRIBE, resource) ? subject(resource) : alias);
    }

    private static String subject(Resource resource) {
        String type = resource.type().name().toLowerCase(Locale.ROOT).replace('_', ' ');
        return resource.type() == ResourceType.CLUSTER ? "the cluster" : type + " " + TopicName.quoted(resource.name());
    }

    private Failure deny(AclOperation operation, Resource resource, String subject) {
        audit.denied(client(), operation, resource);
        String remedy = context.principal().equals(Principal.ANONYMOUS)
                ? "connect with credentials"
                : "an administrator can allow it with `balsa acl add`";
        return Failure.of(
                resource.type().denial(),
                "principal " + TopicName.quoted(context.principal().name()) + " is not allowed the operation "
                        + operation + " on " + subject + "; " + remedy);
    }

    /** @throws FailureException the {@link #denial} */
    public void require(AclOperation operation, Resource resource) throws FailureException {
        Failure denial = denial(operation, resource);
        if (denial != null) {
            throw denial.toException();
        }
    }

    /** Like {@link #require}, for an administrative action, which is audited even if it is allowed. */
    public void requireAndAudit(String action, AclOperation operation, Resource resource) throws FailureException {
        require(operation, resource);
        if (isAudited) {
            audit.allowed(client(), action, resource);
        }
    }

    public boolean mayDescribeTopic(String name) {
        return allows(AclOperation.DESCRIBE, Resource.topic(name));
    }

    /**
     * Returns the resource whose CREATE right decides about a new topic: the right on the cluster covers all topics.
     */
    public Resource creationResource(String topic) {
        return isGranted(AclOperation.CREATE, Resource.topic(topic))
                        || !isGranted(AclOperation.CREATE, Resource.CLUSTER)
                ? Resource.topic(topic)
                : Resource.CLUSTER;
    }

    public boolean mayCreateTopic(String name) {
        return allows(AclOperation.CREATE, creationResource(name));
    }

    public boolean mayDescribeSomeTopic() {
        return enforcement == Enforcement.OFF
                || security.hasAllowOnAny(
                        context.principal().name(), context.clientHost(), AclOperation.DESCRIBE, ResourceType.TOPIC);
    }

    /** Whether a metadata change can take these rights away, or could if the broker did not only log. */
    public boolean isRevocable() {
        return enforcement != Enforcement.OFF || context.principal().credentialId() != 0;
    }

    /** The same principal's rights under other ACLs. */
    public Access asOf(SecurityImage other) {
        return new Access(context, other, enforcement, isAudited, audit);
    }

    /**
     * The holder of state that the request creates and that outlives its connection. Without authorization, that of
     * anonymous clients is {@link FairShares#ANONYMOUS}, which no share limits.
     */
    public String owner() {
        String name = context.principal().name();
        return isRestricted() ? Holder.of(name, "").name() : name;
    }

    /**
     * Like {@link #owner}, for what the request creates in the metadata. No share limits an administrator: a principal
     * that may alter the cluster, and with it the ACLs.
     */
    public String metadataOwner() {
        return allows(AclOperation.ALTER, Resource.CLUSTER) ? FairShares.ANONYMOUS : owner();
    }

    public RequestContext context() {
        return context;
    }

    public SecurityImage security() {
        return security;
    }

    public AuditLog.Client client() {
        return new AuditLog.Client(context.principal().name(), context.clientHost(), context.listener());
    }
}
