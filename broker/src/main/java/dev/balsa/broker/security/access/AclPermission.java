package dev.balsa.broker.security.access;

/** The effect of an ACL. {@link #DENY} overrides every {@link #ALLOW}. */
public enum AclPermission {
    ALLOW,
    DENY
}
