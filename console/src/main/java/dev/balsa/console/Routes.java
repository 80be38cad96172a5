package dev.balsa.console;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * All routes of the console. Names are query parameters, since group and transactional ids may hold any character.
 * Brokers of adjacent releases relay these routes to each other, so their parameters and fields change only compatibly.
 */
final class Routes {
    static final String BROKER_STATS = "/api/broker/stats";
    static final String BROKER_FAULTS = "/api/broker/faults";

    static final List<Route> ALL = List.of(
            Route.get("/api/cluster", ClusterRoutes::cluster),
            Route.get("/api/topic", ClusterRoutes::topic),
            Route.get("/api/elections", ElectionRoutes::list),
            Route.get("/api/stats", call -> call.gather(BROKER_STATS)),
            Route.get(BROKER_STATS, ClusterRoutes::stats),
            Route.get("/api/records", RecordRoutes::list),
            Route.get("/api/record", RecordRoutes::describe),
            Route.download("/api/record/value", RecordRoutes::value),
            Route.post("/api/produce", ProduceRoutes::produce),
            Route.get("/api/groups", GroupRoutes::list),
            Route.get("/api/group", GroupRoutes::describe),
            Route.get("/api/group/lag", GroupRoutes::lag),
            Route.get("/api/transactions", TransactionRoutes::list),
            Route.get("/api/transaction", TransactionRoutes::describe),
            Route.post("/api/transaction/abort", TransactionRoutes::abort),
            Route.get("/api/faults", call -> call.gather(BROKER_FAULTS)),
            Route.get(BROKER_FAULTS, FaultRoutes::list),
            Route.post("/api/faults/inject", FaultRoutes::inject),
            Route.post("/api/faults/heal", FaultRoutes::heal));

    private Routes() {}

    static @Nullable Route find(String path) {
        return ALL.stream().filter(route -> route.path().equals(path)).findAny().orElse(null);
    }
}
