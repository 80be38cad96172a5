package dev.balsa.client.admin;

/**
 * The identity that a broker has established for this client.
 *
 * @param principal for example {@code User:alice}
 * @param restricted whether ACLs apply; false for a super user, and if authorization is disabled
 */
public record PrincipalDescription(String principal, boolean restricted) {}
