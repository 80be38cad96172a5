package dev.balsa.chaos.net;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The nftables drop rules of the active faults. Faults may overlap, and each removes only its own rules. Hosts are
 * identified by the last octet of their IPv4 address.
 */
final class PacketRules {
    /**
     * Drops a share of the packets in one direction.
     *
     * @param condition a further nftables match with a trailing space, or empty
     */
    record Drop(int from, int to, int percent, String condition) {
        Drop(int from, int to, int percent) {
            this(from, to, percent, "");
        }

        Drop {
            if (percent < 1 || percent > 100) {
                throw new IllegalArgumentException("Percentage must be from 1 to 100: " + percent + " %");
            }
        }
    }

    private final String table;
    private final String prefix;
    private final Map<Integer, List<Drop>> drops = new TreeMap<>();
    private int nextFault;

    /** @param prefix the first three octets of all addresses, with a trailing dot */
    PacketRules(String table, String prefix) {
        this.table = table;
        this.prefix = prefix;
    }

    /** Returns an id to pass to {@link #remove}. */
    int add(List<Drop> added) {
        drops.put(nextFault, List.copyOf(added));
        return nextFault++;
    }

    void remove(int fault) {
        drops.remove(fault);
    }

    /** Returns a script for {@code nft -f -} that replaces the whole table atomically. */
    String script() {
        List<String> rules = new ArrayList<>();
        for (List<Drop> fault : drops.values()) {
            for (Drop drop : fault) {
                String share = drop.percent == 100 ? "" : "numgen random mod 100 < " + drop.percent + " ";
                rules.add("    ip saddr " + prefix + drop.from + " ip daddr " + prefix + drop.to + " " + drop.condition
                        + share + "counter drop");
            }
        }
        // Packets between brokers are forwarded by the bridge; those of clients enter or leave it at this machine.
        return """
                table bridge %1$s {
                }
                delete table bridge %1$s
                table bridge %1$s {
                  chain drops {
                %2$s
                  }
                  chain between {
                    type filter hook forward priority 0; policy accept;
                    jump drops
                  }
                  chain toclients {
                    type filter hook input priority 0; policy accept;
                    jump drops
                  }
                  chain fromclients {
                    type filter hook output priority 0; policy accept;
                    jump drops
                  }
                }
                """.formatted(table, String.join("\n", rules));
    }

    String removal() {
        return "table bridge " + table + " {\n}\ndelete table bridge " + table + "\n";
    }
}
