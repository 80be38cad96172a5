package dev.balsa.client.consumer;

import dev.balsa.client.group.ClusterBinding;
import dev.balsa.client.net.ClientClock;
import dev.balsa.client.net.MetadataCache;
import dev.balsa.client.net.MetadataRefresher;
import dev.balsa.client.net.StallLog;
import dev.balsa.client.net.UnaryCalls;
import dev.balsa.common.net.Backoff;

/** Dependencies shared by the consumer's components. */
record ConsumerContext(
        ConsumerSettings settings,
        ClientClock clock,
        ClusterBinding cluster,
        MetadataCache metadata,
        MetadataRefresher refresher,
        UnaryCalls calls,
        Backoff backoff,
        ConsumerMetrics metrics,
        StallLog stalls) {}
