package dev.balsa.chaos.workload;

import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.broker.security.access.Acl;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.chaos.coverage.MigrationInvariant;
import dev.balsa.chaos.workload.Permissions.Right;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Checks each change that a mirror makes to the ACLs of a cluster, at the moment at which it takes effect. */
final class AccessAudit {
    /** A mirror may act on what it has read this long ago, because of outages and late requests. */
    private static final long MAX_DELAY_MS = 8_000;

    private final Site source;
    private final Site copy;
    private final Coverage coverage;

    /** The source's earlier permissions, by the time at which they ended. */
    private final NavigableMap<Long, Permissions> earlier = new TreeMap<>();

    private AccessAudit(Site source, Site copy, Coverage coverage) {
        this.source = source;
        this.copy = copy;
        this.coverage = coverage;
    }

    /** Either site may be the copy at any time, since a forgotten mirror still runs in the old direction. */
    static void watch(Site first, Site second, Coverage coverage) {
        for (AccessAudit audit :
                List.of(new AccessAudit(first, second, coverage), new AccessAudit(second, first, coverage))) {
            audit.source.watch((before, _) -> audit.earlier.putIfAbsent(
                    audit.source.nowMs(), new Permissions(before.security().acls())));
            audit.copy.watch(audit::check);
        }
    }

    private void check(MetadataImage before, MetadataImage after) {
        List<Acl> had = before.security().acls();
        List<Acl> has = after.security().acls();
        List<Acl> changed = Stream.concat(had.stream(), has.stream())
                .filter(acl -> had.contains(acl) != has.contains(acl))
                .toList();
        if (changed.isEmpty() || changed.stream().anyMatch(copy::isChanging)) {
            return;
        }
        var old = new Permissions(had);
        var now = new Permissions(has);
        String change = "A mirror has changed " + changed + " on " + copy;
        List<Resource> resources = new ArrayList<>();
        Application.GROUPS.forEach(group -> resources.add(Resource.group(group)));
        for (String name : Application.TOPICS) {
            TopicImage topic = before.topic(name);
            if (topic != null && topic.isMirror()) {
                resources.add(Resource.topic(name));
            } else if (topic != null) {
                MigrationInvariant.PRODUCTION_ACCESS.require(
                        coverage,
                        changed.stream().noneMatch(acl -> Permissions.covers(acl, Resource.topic(name))),
                        () -> change + ", although " + name + " is no mirror");
                if (topic.mirror() != null) {
                    checkGroupsOfUsers(name, old, now, change);
                }
            }
        }
        resources.stream()
                .flatMap(resource -> Permissions.rightsOn(resource).stream())
                .filter(right -> now.allows(right) && !old.allows(right))
                .forEach(right -> MigrationInvariant.NO_WIDER_ACCESS.require(
                        coverage,
                        Stream.concat(
                                        Stream.of(source.permissions()),
                                        earlier.tailMap(copy.nowMs() - MAX_DELAY_MS).values().stream())
                                .anyMatch(permissions -> permissions.asSource().allows(right)),
                        () -> "%s, which grants %s. The source denies that with %s, and the copy has %s"
                                .formatted(change, right, source.permissions(), now)));
    }

    /** A principal that may read a promoted topic needs its groups too. */
    private void checkGroupsOfUsers(String promoted, Permissions old, Permissions now, String change) {
        for (String group : Application.GROUPS) {
            for (Right right : Permissions.rightsOn(Resource.group(group))) {
                MigrationInvariant.PRODUCTION_ACCESS.require(
                        coverage,
                        old.allows(right) == now.allows(right)
                                || !old.allows(new Right(right.user(), right.operation(), Resource.topic(promoted))),
                        () -> change + ", although " + right.user() + " reads the promoted topic " + promoted);
            }
        }
    }
}
