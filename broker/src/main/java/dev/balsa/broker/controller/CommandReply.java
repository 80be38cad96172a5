package dev.balsa.broker.controller;

/**
 * A command's result, returned once the records it depends on are committed.
 *
 * @param metadataVersion the metadata log index from which the result is visible
 */
public record CommandReply(CommandResult result, long metadataVersion) {}
