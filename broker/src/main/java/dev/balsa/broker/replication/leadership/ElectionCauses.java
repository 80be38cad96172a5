package dev.balsa.broker.replication.leadership;

import dev.balsa.proto.v1.ElectionCause;
import dev.balsa.raft.CampaignReason;

/** Converts a {@link CampaignReason} to and from the wire constant of the same name. */
public final class ElectionCauses {
    private static final String PREFIX = "ELECTION_CAUSE_";

    private ElectionCauses() {}

    public static ElectionCause encode(CampaignReason reason) {
        return reason == CampaignReason.UNKNOWN
                ? ElectionCause.ELECTION_CAUSE_UNSPECIFIED
                : ElectionCause.valueOf(PREFIX + reason.name());
    }

    /** A cause that a later release has added is unknown. */
    public static CampaignReason decode(ElectionCause cause) {
        return cause == ElectionCause.ELECTION_CAUSE_UNSPECIFIED || cause == ElectionCause.UNRECOGNIZED
                ? CampaignReason.UNKNOWN
                : CampaignReason.valueOf(cause.name().substring(PREFIX.length()));
    }
}
