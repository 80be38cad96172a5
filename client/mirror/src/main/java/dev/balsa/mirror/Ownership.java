package dev.balsa.mirror;

import dev.balsa.proto.v1.AclOperationType;
import dev.balsa.proto.v1.AclPermissionType;
import dev.balsa.proto.v1.AclResourceType;
import dev.balsa.proto.v1.GetPrincipalResponse;
import dev.balsa.proto.v1.MirrorTopic;
import dev.balsa.proto.v1.Queue;
import dev.balsa.proto.v1.TopicMetadata;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides which settings a mirror may still change: those on which nothing depends that is in use on the copy. It reads
 * the copy once, and its {@link #token} makes a change fail if a promotion has come in between.
 */
final class Ownership {
    private final MirrorContext context;
    private final String token;
    private final Set<String> mirrored = new HashSet<>();
    private final Set<String> promoted = new TreeSet<>();

    /** The topics that are promoted, or that the copy has from elsewhere. */
    private final Set<String> local = new TreeSet<>();

    private final Map<String, Boolean> movedGroups = new HashMap<>();
    private final Set<String> shareGroups = new HashSet<>();
    private @Nullable Set<String> groups;
    private @Nullable List<Setting.Acl> acls;
    private @Nullable GetPrincipalResponse principal;

    /** @param planned the topics that a plan would turn into mirrors */
    Ownership(MirrorContext context, TopicSync topics, Collection<String> planned) {
        this.context = context;
        CopyCluster.Mirrors mirrors = context.copy().mirrorsWithToken();
        token = mirrors.promotionsToken();
        for (MirrorTopic mirror : mirrors.topics().values()) {
            if (mirror.getLink().getSource().getClusterId().equals(topics.clusterId())) {
                (mirror.getLink().getPromotedAtMs() == 0 ? mirrored : promoted).add(mirror.getTopic());
            }
        }
        context.copy().refreshMetadata().getTopicsList().stream()
                .map(TopicMetadata::getName)
                .forEach(local::add);
        local.addAll(promoted);
        local.addAll(topics.withheld());
        local.removeAll(mirrored);
        planned.stream().filter(name -> !promoted.contains(name)).forEach(local::remove);
    }

    String token() {
        return token;
    }

    /** Returns why the setting belongs to the copy, or null if it still follows the source. */
    @Nullable
    String claim(Setting setting) {
        return switch (setting) {
            case Setting.Acl acl
            when mayCoverHidden(acl) -> "the mirror may not DESCRIBE on the copy all that it applies to";
            case Setting.Acl acl
            when acl.isOn(AclResourceType.ACL_RESOURCE_TYPE_TOPIC) ->
                local.stream()
                        .filter(acl::covers)
                        .findFirst()
                        .map(name -> "it applies to topic " + name + ", which is "
                                + (promoted.contains(name) ? "promoted" : "no mirror"))
                        .orElse(null);
            case Setting.Acl acl -> {
                String user = claimOfUser(acl.entry().getPrincipal());
                yield user == null && acl.isOn(AclResourceType.ACL_RESOURCE_TYPE_GROUP)
                        ? claimOfGroups(acl::covers)
                        : user;
            }
            case Setting.Quota quota -> claimOfQuota(quota);
            case Setting.GroupOption option -> claimOfGroups(option.group()::equals);
        };
    }

    /** Transactional ids and the cluster have no promotion, so their ACLs move with the first topic of a principal. */
    private @Nullable String claimOfUser(String principal) {
        for (String topic : promoted) {
            if (principal.equals(Setting.Acl.ANY_USER)
                    || grants().stream().anyMatch(acl -> acl.covers(topic) && acl.appliesTo(principal))) {
                return principal + " may use topic " + topic + ", which is promoted";
            }
        }
        return null;
    }

    private @Nullable String claimOfQuota(Setting.Quota quota) {
        if (promoted.isEmpty()) {
            return null;
        }
        return areClientsKnown(quota)
                ? claimOfUser("User:" + quota.entity().getUser())
                : "it may apply to the clients of a promoted topic";
    }

    /** Only enforced ACLs tell who uses a topic. */
    private boolean areClientsKnown(Setting.Quota quota) {
        return !quota.entity().getUser().isEmpty()
                && context.settings().copiesAcls()
                && principal().getAclsEnforced()
                && promoted.stream().allMatch(topic -> grants().stream().anyMatch(acl -> acl.covers(topic)));
    }

    /**
     * Returns whether a quota, or an ACL on transactional ids or the cluster, may apply to clients that have yet to
     * move, even if it is {@linkplain #claim claimed}.
     */
    boolean mayApplyAtSource(Setting setting) {
        return !context.activeTopics().isEmpty()
                && switch (setting) {
                    case Setting.Acl acl -> !hasUserMoved(acl.entry().getPrincipal());
                    case Setting.Quota quota ->
                        !areClientsKnown(quota)
                                || !hasUserMoved("User:" + quota.entity().getUser());
                    case Setting.GroupOption _ -> false;
                };
    }

    /** Returns whether ACLs that name the principal allow it a promoted topic, and none allows it a selected mirror. */
    private boolean hasUserMoved(String principal) {
        return grants().stream()
                        .anyMatch(acl -> acl.entry().getPrincipal().equals(principal)
                                && promoted.stream().anyMatch(acl::covers))
                && grants().stream()
                        .filter(acl -> acl.appliesTo(principal) || principal.equals(Setting.Acl.ANY_USER))
                        .noneMatch(acl -> context.activeTopics().stream().anyMatch(topic -> acl.covers(topic.name())));
    }

    private List<Setting.Acl> grants() {
        return acls().stream()
                .filter(acl -> !acl.isDenial() && acl.isOn(AclResourceType.ACL_RESOURCE_TYPE_TOPIC))
                .toList();
    }

    private List<Setting.Acl> acls() {
        if (acls == null) {
            acls = context.copy().acls().stream().map(Setting.Acl::new).toList();
        }
        return acls;
    }

    private GetPrincipalResponse principal() {
        if (principal == null) {
            principal = context.copy().principal();
        }
        return principal;
    }

    /** Returns whether the copy's listings may lack a topic or group to which the ACL applies. */
    private boolean mayCoverHidden(Setting.Acl acl) {
        boolean isListed =
                acl.isOn(AclResourceType.ACL_RESOURCE_TYPE_TOPIC) || acl.isOn(AclResourceType.ACL_RESOURCE_TYPE_GROUP);
        if (!isListed || !principal().getRestricted()) {
            return false;
        }
        var needed = new Setting.Acl(acl.entry().toBuilder()
                .setPrincipal(principal().getPrincipal())
                .setHost("*")
                .setPermission(AclPermissionType.ACL_PERMISSION_TYPE_ALLOW)
                .setOperation(AclOperationType.ACL_OPERATION_TYPE_DESCRIBE)
                .build());
        return acls().stream().noneMatch(own -> own.letsDescribe(needed))
                || acls().stream().anyMatch(own -> own.limits(needed));
    }

    /** Returns whether one of these groups of the source has not moved to the copy. */
    boolean isAnyAtSource(List<String> names) {
        claimOfGroups(Set.copyOf(names)::contains);
        return names.stream().anyMatch(name -> !movedGroups.getOrDefault(name, false));
    }

    private @Nullable String claimOfGroups(Predicate<String> isCovered) {
        if (groups == null) {
            groups = new TreeSet<>(context.copy().groups());
            for (Queue queue : context.copy().queues()) {
                shareGroups.add(queue.getGroup());
                if (local.contains(queue.getTopic())) {
                    movedGroups.put(queue.getGroup(), true);
                }
            }
            groups.addAll(shareGroups);
        }
        List<String> covered = groups.stream().filter(isCovered).toList();
        List<String> unknown =
                covered.stream().filter(name -> !movedGroups.containsKey(name)).toList();
        movedGroups.putAll(context.tasks().forEach(unknown, this::hasMoved).all());
        return covered.stream()
                .filter(name -> movedGroups.getOrDefault(name, false))
                .findFirst()
                .map(name -> "it applies to group " + name + ", which has moved to the copy")
                .orElse(null);
    }

    private boolean hasMoved(String group) {
        if (shareGroups.contains(group)) {
            return context.copy().queues(group).stream().anyMatch(CopyCluster::isUsed);
        }
        return context.copy().offsets(group).stream()
                .anyMatch(each -> local.contains(each.getTarget().getTopic()) || GroupPositions.isLocal(each));
    }
}
