package dev.balsa.chaos.workload;

import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;

/** Records the outcome of a mutating call in the history. */
final class Changes {
    private Changes() {}

    /** Returns whether the change definitely took effect. */
    static boolean record(
            WorkloadContext context, int process, long operation, Request request, RawCalls.Outcome<?> outcome) {
        return switch (outcome) {
            case RawCalls.Outcome.Done<?> _ -> {
                context.history().succeeded(process, operation, request, new Response.Done());
                yield true;
            }
            case RawCalls.Outcome.Failed<?>(FailedCall failure) -> {
                if (failure.isDefinite()) {
                    context.history().rejected(process, operation, request, failure.reason());
                } else {
                    context.history().unknown(process, operation, request, failure.reason());
                }
                yield false;
            }
        };
    }
}
