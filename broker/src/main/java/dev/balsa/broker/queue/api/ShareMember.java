package dev.balsa.broker.queue.api;

/** Identifies a member's share session, at every broker. Each principal has its own member ids. */
public record ShareMember(String group, String principal, String id) {}
