package dev.balsa.chaos.check;

/** An offset in a named partition. */
record PartitionOffset(String partition, long offset) {}
