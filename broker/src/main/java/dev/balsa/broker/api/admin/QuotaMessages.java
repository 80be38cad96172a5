package dev.balsa.broker.api.admin;

import dev.balsa.broker.controller.SecurityRequest;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.security.access.Names;
import dev.balsa.broker.security.access.Quota;
import dev.balsa.broker.security.access.QuotaEntity;
import dev.balsa.proto.v1.AlterClientQuotaRequest;
import dev.balsa.proto.v1.ClientQuotaEntity;
import dev.balsa.proto.v1.ListClientQuotasResponse;
import dev.balsa.proto.v1.ListQuotasResponse;
import dev.balsa.proto.v1.QuotaEntry;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Converts quotas to and from their messages. */
final class QuotaMessages {
    private static final long MIN_BYTES_PER_SECOND = 1 << 10;
    private static final long MAX_BYTES_PER_SECOND = 1L << 40;

    private QuotaMessages() {}

    /** @throws FailureException {@code INVALID_REQUEST} */
    static SecurityRequest.AlterQuota change(QuotaEntry rates) throws FailureException {
        Names.checkPrincipal(rates.getPrincipal());
        Set<String> replaced = new HashSet<>();
        if (rates.hasProduceBytesPerSecond()) {
            replaced.add(Quota.Direction.PRODUCE.key());
        }
        if (rates.hasFetchBytesPerSecond()) {
            replaced.add(Quota.Direction.FETCH.key());
        }
        var set = new Quota(
                rates.getPrincipal(),
                checked(rates.getProduceBytesPerSecond()),
                checked(rates.getFetchBytesPerSecond()));
        return new SecurityRequest.AlterQuota(set, replaced, false);
    }

    private static long checked(long rate) throws FailureException {
        if (rate != 0 && (rate < MIN_BYTES_PER_SECOND || rate > MAX_BYTES_PER_SECOND)) {
            throw FailureException.invalid("a quota must be " + MIN_BYTES_PER_SECOND + " to " + MAX_BYTES_PER_SECOND
                    + " bytes per second, or 0 to remove it, not " + rate);
        }
        return rate;
    }

    static SecurityRequest.AlterQuota change(AlterClientQuotaRequest request) {
        ClientQuotaEntity names = request.getQuota().getEntity();
        var entity = new QuotaEntity(
                names.hasUser() ? names.getUser() : null,
                names.hasClientId() ? names.getClientId() : null,
                names.hasIp() ? names.getIp() : null);
        return new SecurityRequest.AlterQuota(
                new Quota(entity, request.getQuota().getValuesMap()),
                new HashSet<>(request.getRemoveKeysList()),
                request.getValidateOnly());
    }

    /** Omits all but the byte rates of principals. */
    static ListQuotasResponse principalRates(List<Quota> quotas) {
        ListQuotasResponse.Builder response = ListQuotasResponse.newBuilder();
        for (Quota quota : quotas) {
            long produce = quota.bytesPerSecond(Quota.Direction.PRODUCE);
            long fetch = quota.bytesPerSecond(Quota.Direction.FETCH);
            Optional<String> principal = quota.entity().principal();
            if (principal.isPresent() && (produce > 0 || fetch > 0)) {
                QuotaEntry.Builder entry = response.addQuotasBuilder().setPrincipal(principal.get());
                if (produce > 0) {
                    entry.setProduceBytesPerSecond(produce);
                }
                if (fetch > 0) {
                    entry.setFetchBytesPerSecond(fetch);
                }
            }
        }
        return response.build();
    }

    static ListClientQuotasResponse all(List<Quota> quotas) {
        ListClientQuotasResponse.Builder response = ListClientQuotasResponse.newBuilder();
        for (Quota quota : quotas) {
            ClientQuotaEntity.Builder names =
                    response.addQuotasBuilder().putAllValues(quota.values()).getEntityBuilder();
            Optional.ofNullable(quota.entity().user()).ifPresent(names::setUser);
            Optional.ofNullable(quota.entity().clientId()).ifPresent(names::setClientId);
            Optional.ofNullable(quota.entity().ip()).ifPresent(names::setIp);
        }
        return response.build();
    }
}
