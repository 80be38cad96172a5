package dev.balsa.client.admin;

/**
 * A missing or corrupt object in the object store.
 *
 * @param key relative to the store's URL
 */
public record ObjectProblem(String key, String problem) {}
