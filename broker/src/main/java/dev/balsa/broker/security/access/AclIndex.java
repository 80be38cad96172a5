package dev.balsa.broker.security.access;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Evaluates ACLs as Kafka's authorizer does: an operation needs a matching ALLOW and no matching DENY. Immutable. */
final class AclIndex {
    private record Key(String principal, ResourceType type) {}

    private record Patterns(Map<String, List<Acl>> literal, List<Acl> prefixed) {}

    private final Map<Key, Patterns> index = new HashMap<>();

    AclIndex(List<Acl> acls) {
        for (Acl acl : acls) {
            Patterns patterns = index.computeIfAbsent(
                    new Key(acl.principal(), acl.type()), _ -> new Patterns(new HashMap<>(), new ArrayList<>()));
            if (acl.pattern() == PatternType.PREFIXED) {
                patterns.prefixed().add(acl);
            } else {
                patterns.literal()
                        .computeIfAbsent(acl.name(), _ -> new ArrayList<>())
                        .add(acl);
            }
        }
    }

    boolean allows(String principal, String host, AclOperation operation, Resource resource) {
        List<Acl> covering = new ArrayList<>();
        for (Patterns patterns : patternsOf(principal, resource.type())) {
            covering.addAll(patterns.literal().getOrDefault(resource.name(), List.of()));
            covering.addAll(patterns.literal().getOrDefault(Acl.ANY, List.of()));
            for (Acl acl : patterns.prefixed()) {
                if (resource.name().startsWith(acl.name())) {
                    covering.add(acl);
                }
            }
        }
        boolean isAllowed = false;
        for (Acl acl : covering) {
            if (acl.appliesTo(operation, host)) {
                if (acl.permission() == AclPermission.DENY) {
                    return false;
                }
                isAllowed = true;
            }
        }
        return isAllowed;
    }

    boolean hasAllowOnAny(String principal, String host, AclOperation operation, ResourceType type) {
        return patternsOf(principal, type).stream()
                .flatMap(patterns -> Stream.concat(
                        patterns.literal().values().stream().flatMap(List::stream), patterns.prefixed().stream()))
                .anyMatch(acl -> acl.permission() == AclPermission.ALLOW && acl.appliesTo(operation, host));
    }

    private List<Patterns> patternsOf(String principal, ResourceType type) {
        List<Patterns> found = new ArrayList<>(2);
        for (String name : List.of(principal, Principal.WILDCARD)) {
            Patterns patterns = index.get(new Key(name, type));
            if (patterns != null) {
                found.add(patterns);
            }
        }
        return found;
    }
}
