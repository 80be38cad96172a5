package dev.balsa.chaos.check;

/** Detects one anomaly. */
interface Checker extends Observer {
    /** Called once, after the last line. */
    Verdict verdict();
}
