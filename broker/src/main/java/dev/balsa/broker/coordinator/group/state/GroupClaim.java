package dev.balsa.broker.coordinator.group.state;

/**
 * The principal to whose fair share a stored group counts. Storing it with the group takes no heap for an evicted one.
 *
 * @param term of the leader that counts the group; to any other leader, the group is inherited
 */
public record GroupClaim(String owner, long term) {
    public static final GroupClaim NONE = new GroupClaim("", 0);
}
