/**
 * The metadata state machine. Every broker replays the metadata log; the leader acts as controller and turns commands
 * into records. Does not depend on partition data, gRPC services or the peer transport.
 */
@NullMarked
package dev.balsa.broker.controller;

import org.jspecify.annotations.NullMarked;
