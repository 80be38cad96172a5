package dev.balsa.broker.controller;

import dev.balsa.broker.security.access.Acl;
import dev.balsa.broker.security.access.AclFilter;
import dev.balsa.broker.security.access.Quota;
import dev.balsa.broker.security.access.ScramCredential;
import dev.balsa.broker.security.access.ScramMechanism;
import java.util.List;
import java.util.Set;

/** A change of users, ACLs or quotas. Its arguments are not yet validated. */
public sealed interface SecurityRequest {
    /** Adds the ACLs that do not exist yet. */
    record CreateAcls(List<Acl> acls) implements SecurityRequest {}

    /** Removes the ACLs that match any filter. */
    record DeleteAcls(List<AclFilter> filters) implements SecurityRequest {}

    /** Removes and then sets credentials. A user exists as long as it has any. */
    record AlterUser(String name, List<ScramCredential> set, Set<ScramMechanism> remove) implements SecurityRequest {}

    /** Removes keys from the quota of an entity, and then sets values. A quota exists as long as it has any. */
    record AlterQuota(Quota set, Set<String> remove, boolean validateOnly) implements SecurityRequest {}
}
