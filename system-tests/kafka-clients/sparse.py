"""Writes a mirror topic with gaps over HTTP, by docs/reference/record-batch.md."""

import base64
import gzip
import json
import struct
import time
import urllib.request

from harness import PORT, TIMEOUT_SECONDS, check
from kafka.record.util import calc_crc32c, encode_varint

MAX_OFFSETS = 2**31 - 1
GZIP, LOG_APPEND_TIME = 1, 8


def call(method, **request):
    url = f"http://127.0.0.1:{PORT + 200}/balsa.v1.{method}"
    with urllib.request.urlopen(urllib.request.Request(url, json.dumps(request).encode(), {"content-type": "application/json"})) as response:
        return json.load(response)


def varints(*numbers):
    encoded = bytearray()
    for number in numbers:
        encode_varint(number, encoded.append)
    return bytes(encoded)


class SparseTopic:
    """Has one partition. `lines` has the records as an echo client prints them."""

    def __init__(self, name):
        self.name = name
        self.end = 0
        self.lines = []
        self.id = call("MirrorService/PutMirror", topic=name, partitions=1, source={"clusterId": "c", "topicId": "t"})["mirror"]["topicId"]

    def gap(self, batches):
        for _ in range(batches):
            self.write({})

    def write(self, keys, timestamp=-1, attributes=0):
        """Takes the keys by offset delta. Without any, it writes the longest empty batch."""
        bodies = [varints(0, 0, delta, len(key)) + key.encode() + varints(1) + b"v" + varints(0) for delta, key in keys.items()]
        records = b"".join(varints(len(body)) + body for body in bodies)
        last_delta = max(keys, default=MAX_OFFSETS - 1)
        covered = struct.pack(">hiqqqhii", attributes, last_delta, timestamp, timestamp, -1, -1, -1, len(keys))
        covered += gzip.compress(records) if attributes & GZIP else records
        batch = struct.pack(">qiibI", 0, len(covered) + 9, -1, 2, calc_crc32c(covered)) + covered
        write = {"target": {"topic": self.name, "partition": 0}, "topicId": self.id, "mirror": True,
                 "expectedEndOffset": self.end, "encodedBatch": base64.b64encode(batch).decode()}
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while error := call("ProduceService/Produce", writes=[write])["results"][0].get("error"):
            check(error["reason"] in ("NO_LEADER", "NOT_LEADER", "UNKNOWN_TOPIC") and time.monotonic() < deadline, error)
            time.sleep(0.1)
        self.lines += [f"0\t{self.end + delta}\t{timestamp}\t{key}\tv\t" for delta, key in keys.items()]
        self.end += last_delta + 1
