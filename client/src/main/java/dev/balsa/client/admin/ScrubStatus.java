package dev.balsa.client.admin;

import java.util.List;

/**
 * The state of the scrub, which checks and repairs the objects of tiered topics and backups.
 *
 * @param completed the number of the last requested scrub that has ended
 * @param readTimeMs Unix time at which a scrub last finished reading all objects; 0 if none has
 * @param checkedObjects by the running scrub; 0 if none is running
 * @param error why the scrub is retrying; otherwise empty
 * @param corruption the missing or corrupt objects that it could not repair, as health reports it
 * @param repairedObjects the objects that it has uploaded again recently
 */
public record ScrubStatus(
        long completed,
        long readTimeMs,
        long checkedObjects,
        long checkedBytes,
        String error,
        List<String> corruption,
        long repairedObjects) {
    public ScrubStatus {
        corruption = List.copyOf(corruption);
    }
}
