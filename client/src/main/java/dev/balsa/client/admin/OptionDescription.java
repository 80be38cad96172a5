package dev.balsa.client.admin;

/**
 * An option and the value that applies.
 *
 * @param value empty if there is none
 * @param source TOPIC, GROUP, LOGGER, BROKER, CLUSTER, FILE or DEFAULT; see {@code balsa.v1.OptionSource}
 * @param readOnly whether it cannot be changed at run time
 */
public record OptionDescription(String name, String value, String source, boolean readOnly, String documentation) {}
