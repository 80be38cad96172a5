package dev.balsa.broker.coordinator.group.decide;

import dev.balsa.broker.coordinator.group.state.Group;
import dev.balsa.broker.coordinator.group.state.GroupsState;
import dev.balsa.broker.coordinator.group.state.TransactionKey;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The principals of the groups with members, of those members, and of the producers with pending offsets. Each is the
 * first that has used it under this leader, so heartbeats restore them after a failover. Event loop only.
 */
final class GroupOwners {
    private record Owners(String ofGroup, Map<String, String> ofMembers) {}

    private final Map<String, Owners> groups = new HashMap<>();
    private final Map<Long, String> producers = new HashMap<>();

    /** @param state includes the request's records */
    void attribute(GroupsState state, GroupRequest request, String principal) {
        String memberId = switch (request) {
            case GroupRequest.Heartbeat beat -> beat.memberId();
            case GroupRequest.ClassicJoin join -> join.memberId();
            case GroupRequest.ClassicHeartbeat beat -> beat.memberId();
            default -> null;
        };
        Group group = memberId == null ? null : state.groups().getResident(request.group());
        if (memberId != null && group != null && group.member(memberId) != null) {
            groups.computeIfAbsent(group.name(), _ -> new Owners(principal, new HashMap<>()))
                    .ofMembers()
                    .putIfAbsent(memberId, principal);
        } else if (request instanceof GroupRequest.CommitInTransaction commit) {
            producers.putIfAbsent(commit.transaction().producerId(), principal);
        }
    }

    @Nullable
    String ofGroup(String group) {
        Owners owners = groups.get(group);
        return owners == null ? null : owners.ofGroup();
    }

    @Nullable
    String ofMember(String group, String memberId) {
        Owners owners = groups.get(group);
        return owners == null ? null : owners.ofMembers().get(memberId);
    }

    @Nullable
    String ofProducer(long producerId) {
        return producers.get(producerId);
    }

    /** Forgets the owners of what the state no longer has. */
    void retain(GroupsState state) {
        groups.entrySet().removeIf(entry -> {
            Group group = state.groups().getResident(entry.getKey());
            if (group == null || group.members().isEmpty()) {
                return true;
            }
            entry.getValue().ofMembers().keySet().removeIf(id -> group.member(id) == null);
            return false;
        });
        producers
                .keySet()
                .retainAll(state.pending().byTransaction().keySet().stream()
                        .map(TransactionKey::producerId)
                        .collect(Collectors.toSet()));
    }
}
