package dev.balsa.broker.queue.api;

import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.intercept.InterceptedRequest.Operation;
import dev.balsa.broker.api.intercept.Interception;
import dev.balsa.broker.api.intercept.RequestInterceptor.Effect;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.proto.v1.AcknowledgeRequest;
import dev.balsa.proto.v1.AcknowledgeResponse;
import dev.balsa.proto.v1.AcknowledgeResult;
import dev.balsa.proto.v1.AcknowledgeType;
import dev.balsa.proto.v1.ReceiveRequest;
import dev.balsa.proto.v1.ReceiveResponse;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/** Shows Receive and Acknowledge calls to the interceptor of the broker that the client has called. */
record InterceptedQueueCalls(Interception interception, DeliveryDependencies shared) {
    /** Workers send these on their own, so a fault that is meant for a handler's outcome must not be spent on them. */
    private static final Set<AcknowledgeType> NO_OUTCOMES = Set.of(
            AcknowledgeType.ACKNOWLEDGE_TYPE_RENEW,
            AcknowledgeType.ACKNOWLEDGE_TYPE_START,
            AcknowledgeType.ACKNOWLEDGE_TYPE_RETURN);

    CompletableFuture<ReceiveResponse> receive(
            RequestContext context, ReceiveRequest request, Futures.Start<ReceiveResponse> serve) {
        if (!interception.isEnabled()) {
            return Futures.attempt(serve);
        }
        return interception
                .begin(context, Operation.RECEIVE, List.of(request.getTopic()), request.getGroup(), "", 0)
                .around(serve, response -> response.getDeliveriesCount() == 0 ? null : List.of());
    }

    CompletableFuture<AcknowledgeResponse> acknowledge(
            RequestContext context, AcknowledgeRequest request, Futures.Start<AcknowledgeResponse> serve) {
        if (!interception.isEnabled()
                || Interception.isForwarded(context)
                || request.getAcknowledgementsList().stream().allMatch(each -> NO_OUTCOMES.contains(each.getType()))) {
            return Futures.attempt(serve);
        }
        Receipts receipts = shared.receipts(request.getGroup());
        List<String> topics = request.getAcknowledgementsList().stream()
                .flatMap(each -> locate(receipts, each.getReceipt()).stream())
                .map(Effect::topic)
                .toList();
        return interception
                .begin(context, Operation.ACKNOWLEDGE, topics, request.getGroup(), "", 0)
                .around(
                        serve,
                        response -> response.getResultsList().stream().allMatch(AcknowledgeResult::hasError)
                                ? null
                                : accepted(receipts, request, response));
    }

    private List<Effect> accepted(Receipts receipts, AcknowledgeRequest request, AcknowledgeResponse response) {
        return IntStream.range(0, response.getResultsCount())
                .filter(index -> !response.getResults(index).hasError())
                .mapToObj(request::getAcknowledgements)
                .filter(each -> each.getType() == AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT)
                .flatMap(each -> locate(receipts, each.getReceipt()).stream())
                .toList();
    }

    private Optional<Effect> locate(Receipts receipts, String text) {
        MetadataImage image = shared.metadata().image();
        try {
            var receipt = receipts.decode(text);
            return Optional.ofNullable(image.queues().get(receipt.queueId()))
                    .map(queue -> image.topic(queue.topicId()))
                    .map(topic -> new Effect(
                            topic.name(),
                            topic.id().toString(),
                            receipt.partition(),
                            receipt.offset(),
                            receipt.offset() + 1,
                            0,
                            Optional.empty()));
        } catch (FailureException e) {
            // The response reports the malformed receipt.
            return Optional.empty();
        }
    }
}
