package dev.balsa.log.crash;

import java.util.TreeMap;

/** A simulated directory with its visible and its durable entries. Guarded by the {@link CrashFs} lock. */
final class CrashDirectory implements CrashNode {
    final TreeMap<String, CrashNode> live = new TreeMap<>();
    final TreeMap<String, CrashNode> disk = new TreeMap<>();
}
