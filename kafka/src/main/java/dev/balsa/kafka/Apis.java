package dev.balsa.kafka;

import dev.balsa.kafka.admin.AclHandlers;
import dev.balsa.kafka.admin.ConfigHandlers;
import dev.balsa.kafka.admin.DeleteRecordsHandler;
import dev.balsa.kafka.admin.TopicHandlers;
import dev.balsa.kafka.cluster.ApiVersionsHandler;
import dev.balsa.kafka.cluster.MetadataHandlers;
import dev.balsa.kafka.fetch.FetchHandler;
import dev.balsa.kafka.fetch.OffsetLookups;
import dev.balsa.kafka.group.GroupHandlers;
import dev.balsa.kafka.produce.ProduceHandler;
import dev.balsa.kafka.protocol.ApiHandler;
import dev.balsa.kafka.protocol.ApiTable;
import dev.balsa.kafka.security.SaslHandlers;
import dev.balsa.kafka.transaction.TransactionHandlers;
import dev.balsa.kafka.transaction.TransactionListings;
import java.util.ArrayList;
import java.util.List;

/** The list of all served APIs, from which ApiVersions and the compatibility page are derived. */
final class Apis {
    private Apis() {}

    static ApiTable table() {
        List<ApiHandler<?>> handlers = new ArrayList<>();
        handlers.addAll(MetadataHandlers.all());
        handlers.add(ProduceHandler.api());
        handlers.add(FetchHandler.api());
        handlers.addAll(OffsetLookups.all());
        handlers.addAll(GroupHandlers.all());
        handlers.addAll(TransactionHandlers.all());
        handlers.addAll(TransactionListings.all());
        handlers.addAll(TopicHandlers.all());
        handlers.addAll(ConfigHandlers.all());
        handlers.add(DeleteRecordsHandler.api());
        handlers.addAll(AclHandlers.all());
        handlers.addAll(SaslHandlers.all());
        handlers.add(ApiVersionsHandler.advertising(handlers));
        return new ApiTable(handlers);
    }
}
