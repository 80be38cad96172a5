package dev.balsa.broker.limit;

/**
 * What the largest holder has of a resource.
 *
 * @param holder a {@link Holder#name}; empty if the resource has no holder
 * @param used in the unit of the limit
 * @param isNearShare whether the holder has at least 80 % of what its fair share allows it at present
 */
public record Holding(String holder, long used, boolean isNearShare) {
    public static final Holding NONE = new Holding("", 0, false);

    /** Returns the one that needs attention first. */
    public Holding orLarger(Holding other) {
        boolean isOther = isNearShare == other.isNearShare ? other.used > used : other.isNearShare;
        return isOther ? other : this;
    }
}
