package dev.balsa.broker.tiering;

/**
 * The remote segments that a replica has applied.
 *
 * @param uploadFloor 0 unless it leads. An object with a lower upload id that is not listed now never will be.
 */
public record RemoteListing(RemoteSegments remote, long uploadFloor) {}
