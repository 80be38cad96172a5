"""Uses a cluster of three brokers through one address, and fails if any call needs another: one_address.py HOST:PORT"""

import sys
import time
import uuid

import grpc

from balsa.v1 import (fetch_pb2, fetch_pb2_grpc, group_pb2, group_pb2_grpc, offset_pb2, offset_pb2_grpc, produce_pb2,
                      produce_pb2_grpc, topic_pb2, topic_pb2_grpc)

TIMEOUT = 60
PARTITIONS = range(3)
LARGE = b"x" * 600_000  # Three of these exceed nginx's default limit for a request body.

channel = grpc.insecure_channel(sys.argv[1])
grpc.channel_ready_future(channel).result(TIMEOUT)
topics = topic_pb2_grpc.TopicServiceStub(channel)
producer = produce_pb2_grpc.ProduceServiceStub(channel)
consumer = fetch_pb2_grpc.FetchServiceStub(channel)
groups = group_pb2_grpc.GroupServiceStub(channel)
offsets = offset_pb2_grpc.OffsetServiceStub(channel)
topic = "proxied-" + uuid.uuid4().hex[:8]


def target(partition):
    return dict(topic=topic, partition=partition)


def write(partition, value):
    return dict(target=target(partition), records=dict(records=[dict(value=value)]))


def values(data):
    return [record.value for record in data.records.records]


def eventually(attempt):
    """Retries while brokers learn of a new topic or coordinator."""
    deadline = time.monotonic() + TIMEOUT
    while True:
        try:
            return attempt()
        except (grpc.RpcError, AssertionError):
            if time.monotonic() > deadline:
                raise
            time.sleep(0.1)


def fetch(positions, max_wait_ms=0):
    partitions = [dict(target=target(partition), offset=offset) for partition, offset in enumerate(positions)]
    return consumer.Fetch.future(fetch_pb2.FetchRequest(partitions=partitions, max_wait_ms=max_wait_ms), TIMEOUT)


def fetched(call):
    partitions = call.result().partitions
    assert all(partition.HasField("data") for partition in partitions), partitions
    return [values(partition.data) for partition in partitions]


def produce(*writes):
    results = producer.Produce(produce_pb2.ProduceRequest(writes=writes), TIMEOUT).results
    assert all(result.HasField("appended") for result in results), results


# With one replica each, the three partitions have three different leaders.
created = topics.CreateTopic(topic_pb2.CreateTopicRequest(name=topic, partitions=3, replication_factor=1), TIMEOUT)
assert len({partition.replicas[0] for partition in created.topic.partitions}) == 3, created
eventually(lambda: [fetched(fetch([0, 0, 0])) for _ in range(6)])

produce(*(write(partition, LARGE) for partition in PARTITIONS))
assert fetched(fetch([0, 0, 0])) == [[LARGE]] * 3
print("Produce and Fetch span three leaders")

positions = [1, 1, 1]
for partition in PARTITIONS:
    poll = fetch(positions, max_wait_ms=30_000)
    stream = consumer.Subscribe(fetch_pb2.SubscribeRequest(target=target(partition), earliest=True), TIMEOUT)
    messages = (values(response.data) for response in stream if values(response.data))
    assert next(messages) == [LARGE]
    produce(write(partition, b"live"))
    assert next(messages) == [b"live"]
    assert fetched(poll)[partition] == [b"live"]
    stream.cancel()
    positions[partition] = 2
print("long polls and subscriptions wake for every leader")

requests = (produce_pb2.ProduceStreamRequest(forward=True, writes=[write(partition, LARGE)]) for partition in PARTITIONS)
responses = producer.ProduceStream(requests, TIMEOUT)
assert [response.results[0].result.appended.base_offset for response in responses] == [2, 2, 2]
latest = fetch_pb2.ListOffsetsRequest(partitions=[dict(target=target(partition), latest=True) for partition in PARTITIONS])
assert [listed.offset for listed in consumer.ListOffsets(latest, TIMEOUT).offsets] == [3, 3, 3]
print("ProduceStream and ListOffsets span three leaders")

join = group_pb2.GroupHeartbeatRequest(group=topic, member_id="member", subscription=dict(topics=[topic]))
member = eventually(lambda: groups.GroupHeartbeat(join, TIMEOUT))
assert list(member.assignment.topics[0].partitions) == [0, 1, 2], member
identity = dict(group=topic, member_id="member", member_epoch=member.member_epoch)
for partition in PARTITIONS:
    commit = offset_pb2.CommitOffsetsRequest(offsets=[dict(target=target(partition), offset=3)], **identity)
    assert not eventually(lambda: offsets.CommitOffsets(commit, TIMEOUT)).offsets[0].HasField("error")
committed = offsets.FetchOffsets(offset_pb2.FetchOffsetsRequest(group=topic), TIMEOUT)
assert [entry.offset for entry in committed.offsets] == [3, 3, 3], committed
groups.LeaveGroup(group_pb2.LeaveGroupRequest(**identity), TIMEOUT)
print("a group member joins, commits and leaves")

topics.DeleteTopic(topic_pb2.DeleteTopicRequest(name=topic), TIMEOUT)
error = topics.GetTopic.future(topic_pb2.GetTopicRequest(name=topic), TIMEOUT).exception()
assert ("balsa-reason", "UNKNOWN_TOPIC") in tuple(error.trailing_metadata()), error
print("error details pass the proxy")
