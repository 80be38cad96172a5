package dev.balsa.console;

import dev.balsa.broker.api.admin.FaultApi;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.fault.Fault;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The fault panel. Faults have the names of {@code balsa chaos fault inject}. */
final class FaultRoutes {
    /**
     * @param amount a percentage for {@code drop-messages}; milliseconds for delays and {@code offset-clock}
     * @param peers for message faults; absent or empty for all
     */
    record FaultBody(
            @Nullable String kind, long amount, @Nullable Set<Integer> peers) {}

    record ActiveBody(long id, FaultBody fault, long remainingMs, long hits) {}

    record Healed(List<Long> ids) {}

    private FaultRoutes() {}

    static List<ActiveBody> list(Call call) throws FailureException {
        return call.api().faults().list(call.context()).faults().stream()
                .map(FaultRoutes::body)
                .toList();
    }

    static ActiveBody inject(Call call) throws FailureException {
        FaultBody body = Json.decode(call.query().body(), FaultBody.class);
        long leaseMs = call.query().number("leaseMs", 0, Long.MAX_VALUE);
        call.requireNamedBroker();
        return body(call.api().faults().inject(call.context(), () -> fault(body), leaseMs));
    }

    static Healed heal(Call call) throws FailureException {
        long id = call.query().number("id", 0, Long.MAX_VALUE);
        call.requireNamedBroker();
        return new Healed(call.api().faults().heal(call.context(), Set.of(id)));
    }

    private static Fault fault(FaultBody body) {
        Set<Integer> peers = body.peers() == null ? Set.of() : body.peers();
        if (peers.stream().anyMatch(Objects::isNull)) {
            throw new IllegalArgumentException("peers must be broker ids");
        }
        int amount = Math.clamp(body.amount(), Integer.MIN_VALUE, Integer.MAX_VALUE);
        return switch (String.valueOf(body.kind())) {
            case "drop-messages" -> new Fault.DropMessages(peers, amount, Fault.Direction.BOTH);
            case "delay-messages" -> new Fault.DelayMessages(peers, amount);
            case "delay-syncs" -> new Fault.DelaySyncs(amount);
            case "fail-syncs" -> new Fault.FailSyncs();
            case "fill-disk" -> new Fault.FillDisk();
            case "pause" -> new Fault.Pause();
            case "offset-clock" -> new Fault.OffsetClock(body.amount());
            case "kill" -> new Fault.KillSelf();
            default ->
                throw new IllegalArgumentException("kind must be drop-messages, delay-messages, delay-syncs,"
                        + " fail-syncs, fill-disk, pause, offset-clock or kill");
        };
    }

    private static ActiveBody body(FaultApi.Active active) {
        FaultBody fault = switch (active.fault()) {
            case Fault.DropMessages drop -> new FaultBody("drop-messages", drop.percent(), drop.peers());
            case Fault.DelayMessages delay -> new FaultBody("delay-messages", delay.delayMs(), delay.peers());
            case Fault.DelaySyncs delay -> new FaultBody("delay-syncs", delay.delayMs(), null);
            case Fault.FailSyncs _ -> new FaultBody("fail-syncs", 0, null);
            case Fault.FillDisk _ -> new FaultBody("fill-disk", 0, null);
            case Fault.Pause _ -> new FaultBody("pause", 0, null);
            case Fault.OffsetClock clock -> new FaultBody("offset-clock", clock.offsetMs(), null);
            case Fault.KillSelf _ -> new FaultBody("kill", 0, null);
        };
        return new ActiveBody(active.id(), fault, active.remainingMs(), active.hits());
    }
}
