package dev.balsa.client.admin;

/**
 * A missing or corrupt object in the object store.
 *
 * @param key relative to the store's URL
 * @param recoverable whether a restore does without it, because it is an index or its second copy is intact
 */
public record ObjectProblem(String key, String problem, boolean recoverable) {}
