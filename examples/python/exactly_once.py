"""Processes records exactly once with generated stubs only: Fetch, transform, WriteTransaction.

Two processors compete for the same input, and each sends every request twice, as it would after a lost response. Each
output still appears once. Run it through ./run. Arguments: the address of any broker, and a prefix for topic names.
"""

import sys
import time
import uuid
from concurrent.futures import ThreadPoolExecutor

import grpc

from balsa.v1 import common_pb2, fetch_pb2, fetch_pb2_grpc, offset_pb2, offset_pb2_grpc, produce_pb2
from balsa.v1 import transaction_pb2, transaction_pb2_grpc
from quickstart import DEADLINE_SECONDS, create_topic, produce, reason

RECORDS = 100
RECORDS_PER_TRANSACTION = 10
RETRIABLE = {
    *("NOT_LEADER", "NOT_COORDINATOR", "NO_LEADER", "QUORUM_LOST", "SHUTTING_DOWN", "THROTTLED", "DISK_FULL"),
    *("LEADERSHIP_LOST", "COMMIT_TIMEOUT", "UNSTABLE_OFFSET", "UNAVAILABLE", "DEADLINE_EXCEEDED"),
}


class Failure(Exception):
    def __init__(self, code, message):
        super().__init__(f"{code}: {message}")
        self.reason = code


def call(method, request, part=None):
    """Repeats a request, unchanged, until it succeeds or fails for good. `part` selects the result of one partition."""
    deadline = time.monotonic() + 4 * DEADLINE_SECONDS
    while True:
        try:
            response = method(request, timeout=DEADLINE_SECONDS)
            if part is None:
                return response
            if not part(response).HasField("error"):
                return part(response)
            failure = Failure(part(response).error.reason, part(response).error.message)
        except grpc.RpcError as error:
            failure = Failure(reason(error), error.details())
        if failure.reason not in RETRIABLE or time.monotonic() > deadline:
            raise failure
        time.sleep(0.1)


def read(channel, partition, offset):
    """The broker omits aborted records, and holds back those of open transactions."""
    request = fetch_pb2.FetchRequest(
        partitions=[fetch_pb2.FetchPartition(target=partition, offset=offset)],
        max_wait_ms=1000,
        isolation_level=common_pb2.ISOLATION_LEVEL_READ_COMMITTED,
    )
    return call(fetch_pb2_grpc.FetchServiceStub(channel).Fetch, request, lambda response: response.partitions[0]).data


def committed_offset(channel, group, partition):
    """Returns -1 if there is none. With require_stable, no transaction is about to change the result."""
    request = offset_pb2.FetchOffsetsRequest(group=group, partitions=[partition], require_stable=True)
    found = call(offset_pb2_grpc.OffsetServiceStub(channel).FetchOffsets, request, lambda response: response.offsets[0])
    return found.offset if found.HasField("offset") else -1


def process(channel, group, source, sink):
    """Copies the source to the sink in upper case. Returns the number of transactions that this processor committed."""
    write_transaction = transaction_pb2_grpc.TransactionServiceStub(channel).WriteTransaction
    # expected_offset does the fencing, so each run can take a new id and start its sequence at 1.
    transactional_id = f"{group}-{uuid.uuid4()}"
    sequence = commits = 0
    committed = committed_offset(channel, group, source)
    while committed < RECORDS:
        data = read(channel, source, max(committed, 0))
        records = data.records.records[:RECORDS_PER_TRANSACTION]
        next_offset = records[-1].offset + 1 if records else data.next_offset
        sequence += 1
        request = transaction_pb2.WriteTransactionRequest(transactional_id=transactional_id, sequence=sequence)
        if records:
            output = common_pb2.RecordList(records=[common_pb2.Record(value=each.value.upper()) for each in records])
            request.writes.append(produce_pb2.PartitionWrite(target=sink, records=output))
        request.offsets.group = group
        request.offsets.offsets.add(target=source, offset=next_offset, expected_offset=committed)
        try:
            call(write_transaction, request)
        except Failure as failure:
            if failure.reason != "OFFSET_MISMATCH":
                raise
            # The other processor was faster, and this transaction was aborted.
            committed = committed_offset(channel, group, source)
            continue
        if not call(write_transaction, request).duplicate:
            sys.exit("the repeated request was not recognized")
        committed, commits = next_offset, commits + 1
    return commits


def main(address, prefix):
    topic = f"{prefix}-{uuid.uuid4().hex[:8]}"
    source, sink = (common_pb2.TopicPartition(topic=topic, partition=number) for number in range(2))
    values = [f"record {number}".encode() for number in range(RECORDS)]
    with grpc.insecure_channel(address) as channel, ThreadPoolExecutor() as pool:
        create_topic(channel, topic)
        produce(channel, topic, source.partition, values)
        commits = list(pool.map(lambda _: process(channel, topic, source, sink), range(2)))
        data = read(channel, sink, 0)
        output = list(data.records.records)
        while data.next_offset < data.high_watermark:
            data = read(channel, sink, data.next_offset)
            output += data.records.records
    if [record.value for record in output] != [value.upper() for value in values]:
        sys.exit("the output does not hold each input exactly once")
    print(f"two processors committed {commits[0]} and {commits[1]} transactions; all {RECORDS} outputs appear once")


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit("usage: exactly_once.py HOST:PORT TOPIC_PREFIX")
    main(sys.argv[1], sys.argv[2])
