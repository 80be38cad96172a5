package dev.balsa.broker.queue.api;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.access.Quotas;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.queue.leader.QueueRequest;
import dev.balsa.broker.security.access.Principal;
import dev.balsa.broker.security.access.Quota;
import java.util.concurrent.TimeUnit;

/**
 * Counts the queue state that a request writes against its caller's produce quota. A caller that is over it gets no
 * further records. Its acknowledgements are never delayed, since their locks would expire.
 */
record StateQuota(Principal principal, Quotas.Meter meter) {
    static StateQuota of(Quotas quotas, RequestContext context) {
        return new StateQuota(context.principal(), quotas.meter(context, Quota.Direction.PRODUCE));
    }

    QueueRequest.Caller caller(String holder, boolean isConcurrent) {
        String name = principal.equals(Principal.ANONYMOUS) ? "" : principal.name();
        return new QueueRequest.Caller(holder, name, isConcurrent, false, meter::charge);
    }

    /** @throws FailureException {@code THROTTLED} while the caller is over the quota */
    void require() throws FailureException {
        if (meter.delayNanos() > 0) {
            throw exceeded().toException();
        }
    }

    Failure exceeded() {
        return Failures.throttled("this principal is over its produce quota, which also counts the queue state that"
                        + " deliveries, acknowledgements and resets write; try again later, or raise the quota")
                .withRetryAfterMs(1 + TimeUnit.NANOSECONDS.toMillis(meter.delayNanos()));
    }
}
