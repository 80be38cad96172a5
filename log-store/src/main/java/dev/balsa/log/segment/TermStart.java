package dev.balsa.log.segment;

/** The index of a term's first entry and the offset of its first record. */
record TermStart(long index, int term, long offset) {}
