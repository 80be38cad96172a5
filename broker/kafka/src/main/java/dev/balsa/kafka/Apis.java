package dev.balsa.kafka;

import dev.balsa.kafka.admin.AclHandlers;
import dev.balsa.kafka.admin.ConfigHandlers;
import dev.balsa.kafka.admin.DeleteRecordsHandler;
import dev.balsa.kafka.admin.ElectLeadersHandler;
import dev.balsa.kafka.admin.LogDirHandlers;
import dev.balsa.kafka.admin.QuorumHandlers;
import dev.balsa.kafka.admin.QuotaHandlers;
import dev.balsa.kafka.admin.ReassignmentHandlers;
import dev.balsa.kafka.admin.ScramHandlers;
import dev.balsa.kafka.admin.TopicHandlers;
import dev.balsa.kafka.cluster.ApiVersionsHandler;
import dev.balsa.kafka.cluster.KafkaFeatures;
import dev.balsa.kafka.cluster.MetadataHandlers;
import dev.balsa.kafka.cluster.TopicPartitionsHandler;
import dev.balsa.kafka.fetch.FetchHandler;
import dev.balsa.kafka.fetch.OffsetLookups;
import dev.balsa.kafka.group.GroupHandlers;
import dev.balsa.kafka.produce.ProduceHandler;
import dev.balsa.kafka.protocol.ApiHandler;
import dev.balsa.kafka.protocol.ApiTable;
import dev.balsa.kafka.security.SaslHandlers;
import dev.balsa.kafka.share.ShareHandlers;
import dev.balsa.kafka.transaction.ProducerHandlers;
import dev.balsa.kafka.transaction.TransactionHandlers;
import dev.balsa.kafka.transaction.TransactionListings;
import java.lang.invoke.MethodHandles;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;

/** The list of all served APIs, from which ApiVersions and the compatibility page are derived. */
final class Apis {
    private Apis() {}

    /** Loads hundreds of classes when first called, so it must not run on an event loop. */
    static ApiTable table() {
        initializeCodec();
        List<ApiHandler<?>> handlers = new ArrayList<>();
        handlers.addAll(MetadataHandlers.all());
        handlers.add(KafkaFeatures.api());
        handlers.add(ProduceHandler.api());
        handlers.add(FetchHandler.api());
        handlers.addAll(ShareHandlers.all());
        handlers.addAll(OffsetLookups.all());
        handlers.addAll(GroupHandlers.all());
        handlers.addAll(TransactionHandlers.all());
        handlers.addAll(TransactionListings.all());
        handlers.addAll(ProducerHandlers.all());
        handlers.addAll(TopicHandlers.all());
        handlers.add(TopicPartitionsHandler.api());
        handlers.addAll(ReassignmentHandlers.all());
        handlers.add(ElectLeadersHandler.api());
        handlers.addAll(LogDirHandlers.all());
        handlers.addAll(QuorumHandlers.all());
        handlers.addAll(ConfigHandlers.all());
        handlers.add(DeleteRecordsHandler.api());
        handlers.addAll(AclHandlers.all());
        handlers.addAll(QuotaHandlers.all());
        handlers.addAll(ScramHandlers.all());
        handlers.addAll(SaslHandlers.all());
        handlers.add(ApiVersionsHandler.advertising(handlers));
        return new ApiTable(handlers);
    }

    /**
     * In kafka-clients 4.4, these two load the classes of all errors and all request types. Left to the first request,
     * that can block the event loop of a busy broker for longer than the election timeout.
     */
    private static void initializeCodec() {
        try {
            MethodHandles.lookup().ensureInitialized(Errors.class);
            MethodHandles.lookup().ensureInitialized(AbstractRequest.class);
        } catch (IllegalAccessException e) {
            throw new IllegalStateException("Cannot initialize the Kafka protocol classes", e);
        }
    }
}
