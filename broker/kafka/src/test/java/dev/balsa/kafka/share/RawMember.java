package dev.balsa.kafka.share;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.kafka.RawClient;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.awaitility.Awaitility;

/** A share session on one topic, one request at a time. It acknowledges records of partition 0. */
public final class RawMember implements AutoCloseable {
    public static final byte ACCEPT = 1;
    static final byte RELEASE = 2;
    static final byte REJECT = 3;
    static final byte RENEW = 4;

    /** Shorter than a lock and a long poll, so that a test does not pass by waiting for their end. */
    static final Duration PROMPTLY = Duration.ofSeconds(20);

    private final RawClient client;
    private final String group;
    private final String member;
    private final Uuid topicId;
    int partitions = 1;
    int epoch;

    public RawMember(RawClient client, String group, String member, Uuid topicId) {
        this.client = client;
        this.group = group;
        this.member = member;
        this.topicId = topicId;
    }

    /** Returns the next request, with a record limit and no wait. */
    public ShareFetchRequestData request(int maxRecords) {
        var topic = new ShareFetchRequestData.FetchTopic().setTopicId(topicId);
        for (int index = 0; index < partitions; index++) {
            topic.partitions().add(new ShareFetchRequestData.FetchPartition().setPartitionIndex(index));
        }
        var request = new ShareFetchRequestData()
                .setGroupId(group)
                .setMemberId(member)
                .setShareSessionEpoch(epoch)
                .setShareAcquireMode((byte) 1)
                .setMaxRecords(maxRecords);
        request.topics().add(topic);
        return request;
    }

    ShareFetchRequestData request(int maxRecords, long firstOffset, long lastOffset, Byte... types) {
        ShareFetchRequestData request = request(maxRecords);
        request.topics()
                .find(topicId)
                .partitions()
                .find(0)
                .acknowledgementBatches()
                .add(new ShareFetchRequestData.AcknowledgementBatch()
                        .setFirstOffset(firstOffset)
                        .setLastOffset(lastOffset)
                        .setAcknowledgeTypes(List.of(types)));
        return request;
    }

    /** Starts a long poll in batch-optimized mode, which {@link #receive} awaits. */
    public void startWaiting() throws IOException {
        client.send(RawClient.frame(request(100).setShareAcquireMode((byte) 0).setMaxWaitMs(30_000), 2));
    }

    public ShareFetchResponseData receive() throws IOException {
        var response = (ShareFetchResponseData) client.receive(ApiKeys.SHARE_FETCH, 2);
        epoch += response.errorCode() == 0 ? 1 : 0;
        return response;
    }

    public ShareFetchResponseData call(ShareFetchRequestData request) throws IOException {
        client.send(RawClient.frame(request, 2));
        return receive();
    }

    /** Fetches until it has this many records, since a fetch does not wait for a slow read. */
    public List<String> take(int records) {
        List<String> taken = new ArrayList<>();
        Awaitility.await()
                .atMost(PROMPTLY)
                .pollInSameThread()
                .pollInterval(Duration.ofMillis(1))
                .untilAsserted(() -> {
                    taken.addAll(deliveries(call(request(records - taken.size()).setMaxWaitMs(100))));
                    assertEquals(records, taken.size(), taken::toString);
                });
        return taken;
    }

    /** Returns the error of the request, or else that of the partition. */
    public Errors acknowledge(long firstOffset, long lastOffset, Byte... types) throws IOException {
        var batch = new ShareAcknowledgeRequestData.AcknowledgementBatch()
                .setFirstOffset(firstOffset)
                .setLastOffset(lastOffset)
                .setAcknowledgeTypes(List.of(types));
        var topic = new ShareAcknowledgeRequestData.AcknowledgeTopic().setTopicId(topicId);
        topic.partitions()
                .add(new ShareAcknowledgeRequestData.AcknowledgePartition().setAcknowledgementBatches(List.of(batch)));
        var request = new ShareAcknowledgeRequestData()
                .setGroupId(group)
                .setMemberId(member)
                .setShareSessionEpoch(epoch)
                .setIsRenewAck(List.of(types).contains(RENEW));
        request.topics().add(topic);
        var response = client.call(request, 2, ShareAcknowledgeResponseData.class);
        if (response.errorCode() != 0) {
            return Errors.forCode(response.errorCode());
        }
        epoch++;
        return Errors.forCode(
                response.responses().find(topicId).partitions().getFirst().errorCode());
    }

    /** Returns the error of the request, or else that of its first partition. */
    public static Errors error(ShareFetchResponseData response) {
        return Errors.forCode(
                response.errorCode() != 0
                        ? response.errorCode()
                        : first(response).errorCode());
    }

    static ShareFetchResponseData.PartitionData first(ShareFetchResponseData response) {
        return response.responses().iterator().next().partitions().getFirst();
    }

    /** Returns "offset#deliveryCount" for each acquired record, and checks that the batches hold exactly these. */
    public static List<String> deliveries(ShareFetchResponseData response) {
        List<String> deliveries = new ArrayList<>();
        for (var topic : response.responses()) {
            for (var partition : topic.partitions()) {
                List<Long> acquired = new ArrayList<>();
                for (var range : partition.acquiredRecords()) {
                    for (long offset = range.firstOffset(); offset <= range.lastOffset(); offset++) {
                        acquired.add(offset);
                        deliveries.add(offset + "#" + range.deliveryCount());
                    }
                }
                List<Long> sent = new ArrayList<>();
                for (var batch : ((MemoryRecords) partition.records()).batches()) {
                    batch.ensureValid();
                    batch.forEach(record -> sent.add(record.offset()));
                }
                assertEquals(acquired, sent);
            }
        }
        return deliveries;
    }

    @Override
    public void close() throws IOException {
        client.close();
    }
}
