package dev.balsa.broker.coordinator.group.host;

/** One member of one group. */
record MemberKey(String group, String memberId) {}
