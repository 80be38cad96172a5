package dev.balsa.cli.doctor;

/** The steps of a connection, in order. The names are part of the JSON output. */
enum Step {
    DNS,
    TCP,
    TLS,
    PROTOCOL,
    LOGIN,
    /** The address leads to the right cluster, broker and listener. */
    IDENTITY
}
