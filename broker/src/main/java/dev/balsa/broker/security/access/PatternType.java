package dev.balsa.broker.security.access;

/** Determines which resource names an ACL covers (KIP-290). */
public enum PatternType {
    /** The same name, or all names if the ACL has {@code *}. */
    LITERAL,
    /** All names that start with that of the ACL. */
    PREFIXED
}
