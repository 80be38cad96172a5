package dev.balsa.broker.api.admin;

import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.fault.ActiveFaults;
import dev.balsa.broker.fault.Fault;
import dev.balsa.broker.fault.Lease;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.common.error.ErrorReason;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Injects faults into this broker. Requests fail with {@code FAULT_INJECTION_OFF} unless that is enabled. */
public final class FaultApi {
    /** @param hits the messages, fsyncs and writes that it has affected */
    public record Active(long id, Fault fault, long remainingMs, long hits) {}

    /**
     * @param faults ordered by id
     * @param injectedTotal since the broker started
     */
    public record Listing(List<Active> faults, long injectedTotal) {}

    private final int brokerId;
    private final @Nullable ActiveFaults faults;
    private final AccessControl accessControl;

    /** @param faults null if fault injection is off */
    public FaultApi(int brokerId, @Nullable ActiveFaults faults, AccessControl accessControl) {
        this.accessControl = accessControl;
        this.brokerId = brokerId;
        this.faults = faults;
    }

    public boolean isEnabled() {
        return faults != null;
    }

    /**
     * @param fault called only if fault injection is on; throws {@link IllegalArgumentException} for invalid parameters
     * @param leaseMs the time until the fault heals, 1 ms to 1 h
     * @throws FailureException {@code INVALID_REQUEST}, or {@code THROTTLED} if too many faults are active
     */
    public Active inject(RequestContext context, Supplier<Fault> fault, long leaseMs) throws FailureException {
        accessControl.of(context).requireAndAudit("InjectFault", AclOperation.ALTER, Resource.CLUSTER);
        ActiveFaults enabled = enabled();
        try {
            return active(enabled, enabled.inject(fault.get(), leaseMs));
        } catch (IllegalArgumentException e) {
            throw FailureException.invalid(String.valueOf(e.getMessage()));
        } catch (IllegalStateException e) {
            throw new FailureException(ErrorReason.THROTTLED, String.valueOf(e.getMessage()));
        }
    }

    public Listing list(RequestContext context) throws FailureException {
        accessControl.of(context).require(AclOperation.DESCRIBE, Resource.CLUSTER);
        ActiveFaults enabled = enabled();
        return new Listing(
                enabled.active().stream().map(lease -> active(enabled, lease)).toList(), enabled.injectedTotal());
    }

    /** Heals the faults with these ids, or all if the set is empty, and returns the ids of those that were active. */
    public List<Long> heal(RequestContext context, Set<Long> ids) throws FailureException {
        accessControl.of(context).requireAndAudit("HealFaults", AclOperation.ALTER, Resource.CLUSTER);
        return enabled().heal(ids).stream().map(Lease::id).toList();
    }

    /**
     * Checks that a fault may be injected into this broker, and records the action in the audit log.
     *
     * @throws FailureException {@code FAULT_INJECTION_OFF}, or a denial of {@code ALTER} on the cluster
     */
    public void authorize(RequestContext context, String action) throws FailureException {
        accessControl.of(context).requireAndAudit(action, AclOperation.ALTER, Resource.CLUSTER);
        var _ = enabled();
    }

    private ActiveFaults enabled() throws FailureException {
        if (faults == null) {
            throw new FailureException(
                    ErrorReason.FAULT_INJECTION_OFF,
                    "fault injection is off at broker " + brokerId
                            + "; on a test cluster, set fault.injection.enable=true and restart it");
        }
        return faults;
    }

    private static Active active(ActiveFaults enabled, Lease lease) {
        return new Active(lease.id(), lease.fault(), enabled.remainingMs(lease), lease.hits());
    }
}
