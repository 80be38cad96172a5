package dev.balsa.broker.http.listener;

import java.util.Set;
import java.util.SortedMap;

/**
 * What a client learns from one listener of one broker.
 *
 * @param brokerId of the broker that responded; negative if it has not registered this listener
 * @param listener its name; empty if the protocol does not reveal it
 * @param principal as which the client is logged in; empty if the protocol does not reveal it
 * @param addresses by broker id, the advertised host:port; empty for a broker with replicas that lacks the listener
 * @param down ids of the brokers that the responding one considers dead
 */
public record ListenerView(
        String clusterId,
        int brokerId,
        String listener,
        String principal,
        SortedMap<Integer, String> addresses,
        Set<Integer> down) {}
