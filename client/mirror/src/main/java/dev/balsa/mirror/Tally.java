package dev.balsa.mirror;

import dev.balsa.proto.v1.MirrorSubject;
import dev.balsa.proto.v1.MirrorTally;

/**
 * Accounts for the selected items of one kind. In a plan, an item is equal if it can be copied, and in a status if it
 * is being copied.
 *
 * @param listed false if the items could not be listed, so that further ones are not checked
 */
public record Tally(Subject subject, boolean listed, int equal, int different, int notChecked) {
    /** The kinds of items that a mirror selects. */
    public enum Subject {
        TOPICS("topics"),
        GROUPS("groups"),
        GROUP_OPTIONS("group options"),
        ACLS("ACLs"),
        QUOTAS("quotas");

        private final String label;

        Subject(String label) {
            this.label = label;
        }

        public String label() {
            return label;
        }
    }

    private static final String PREFIX = "MIRROR_SUBJECT_";

    boolean areAllEqual() {
        return listed && different == 0 && notChecked == 0;
    }

    MirrorTally toProto() {
        return MirrorTally.newBuilder()
                .setSubject(MirrorSubject.valueOf(PREFIX + subject))
                .setListed(listed)
                .setCopied(equal)
                .setNotCopied(different)
                .setNotChecked(notChecked)
                .build();
    }

    static boolean isKnown(MirrorTally tally) {
        return tally.getSubject() != MirrorSubject.MIRROR_SUBJECT_UNSPECIFIED
                && tally.getSubject() != MirrorSubject.UNRECOGNIZED;
    }

    static Tally of(MirrorTally tally) {
        return new Tally(
                Subject.valueOf(tally.getSubject().name().substring(PREFIX.length())),
                tally.getListed(),
                tally.getCopied(),
                tally.getNotCopied(),
                tally.getNotChecked());
    }
}
