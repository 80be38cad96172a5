package dev.balsa.broker.limit;

/**
 * The party to which the use of a shared resource counts.
 *
 * @param name identifies the share, and appears in health, in metrics and in {@code balsa cluster limits}
 * @param principal empty before a login
 * @param host the IP address of the client, or empty if it is unknown
 */
public record Holder(Kind kind, String name, String principal, String host) {
    /** Work that a broker does by itself or for another broker. No share limits it. */
    public static final Holder BROKER = new Holder(Kind.BROKER, FairShares.ANONYMOUS, "", "");

    public enum Kind {
        BROKER,
        /** A client that has not logged in yet, or a probe. All of them share one small allowance. */
        NO_LOGIN,
        APPLICATION,
        /** An administrative request of a principal that may describe the cluster. It may use the reserve. */
        ADMINISTRATOR
    }

    public static Holder beforeLogin(String host) {
        return new Holder(Kind.NO_LOGIN, host + " (not logged in)", "", host);
    }

    public static Holder of(String principal, String host) {
        // The name of the anonymous principal would exempt it from its share.
        String name = principal.equals(FairShares.ANONYMOUS) ? principal + " (all addresses)" : principal;
        return new Holder(Kind.APPLICATION, name, principal, host);
    }

    /** Without authorization, clients seldom have credentials, and only their addresses tell them apart. */
    public static Holder ofAddress(String host, String listener) {
        return new Holder(Kind.APPLICATION, host + " (" + listener + ")", FairShares.ANONYMOUS, host);
    }

    /** Returns the same holder without the right to the reserve. */
    public Holder asApplication() {
        return kind == Kind.ADMINISTRATOR ? new Holder(Kind.APPLICATION, name, principal, host) : this;
    }

    public Holder asAdministrator() {
        return new Holder(Kind.ADMINISTRATOR, name, principal, host);
    }
}
