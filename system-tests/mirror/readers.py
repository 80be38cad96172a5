"""The clients that check a copy, besides Kafka's Java consumer.

Each takes the first port of a Balsa cluster and the source's ranges: a topic, partition, start and end offset each. It reads until
its lag is 0, and returns a row per record: the topic, the partition, and as many fields of lab.Record as the client reveals.
Those that are programs take an address and the ranges in JSON, and print each row in JSON.
"""

import base64
import functools
import json
import subprocess
import time

from balsa import Consumer, TopicPartition
from harness import ROOT, TIMEOUT_SECONDS, Program, check
from lab import DOWNLOADS, PROGRAMS, WORK, await_equal, check_equal, http, passed, start_program


def text(data):
    return None if data is None else data.decode("latin-1")


def kcat(port, ranges):
    done = subprocess.run(
        ["kcat", "-b", f"127.0.0.1:{port + 300}", "-G", f"kcat-{port}", "-X", "auto.offset.reset=earliest", "-X", "check.crcs=true", "-e", "-J",
         *{one["topic"] for one in ranges}], capture_output=True, timeout=TIMEOUT_SECONDS)
    for one in ranges:
        check("Reached end of topic {topic} [{partition}] at offset {end}".format(**one) in text(done.stderr), f"{one}: {text(done.stderr)}")
    for one in map(json.loads, map(text, done.stdout.splitlines())):
        flat = one.get("headers", [])
        yield [*(one[field] for field in ("topic", "partition", "offset", "ts", "key", "payload")),
               [flat[index:index + 2] for index in range(0, len(flat), 2)], one["tstype"] == "logappend"]


def kafkajs(port, ranges):
    if not (DOWNLOADS / "js").exists():
        Program("npm", "npm", "install", "--no-audit", "--no-fund", "--prefix", DOWNLOADS / "js", "kafkajs@2.2.4").finish()
    reader = Program("kafkajs", "env", f"NODE_PATH={DOWNLOADS}/js/node_modules", "node", PROGRAMS / "kafkajs-reader.js",
                     f"127.0.0.1:{port + 300}", json.dumps(ranges))
    await_equal("the lag of kafkajs", lambda: lagging("kafkajs", port, ranges), [], reader)
    return map(json.loads, reader.finish())


def lagging(group, port, ranges):
    offsets = {(one["target"]["topic"], one["target"].get("partition", 0)): int(one["offset"])
               for one in http("OffsetService/FetchOffsets", {"group": group}, port).get("offsets", [])}
    return [(one, offset) for one in ranges if (offset := offsets.get((one["topic"], one["partition"]), one["start"])) != one["end"]]


def balsa_java(port, ranges):
    return map(json.loads, start_program("BalsaReader", f"{ROOT}/deploy/target/balsa/lib/*", f"127.0.0.1:{port}", json.dumps(ranges)).finish())


@functools.cache
def typescript_reader():
    (WORK / "typescript").mkdir()
    Program("install-into", ROOT / "client/typescript/install-into", WORK / "typescript", PROGRAMS / "balsa-reader.ts").finish()
    return WORK / "typescript/main.js"


def balsa_typescript(port, ranges):
    return map(json.loads, Program("TypeScript", "node", typescript_reader(), f"127.0.0.1:{port}", json.dumps(ranges)).finish())


def balsa_python(port, ranges):
    deadline = time.monotonic() + TIMEOUT_SECONDS
    with Consumer(f"127.0.0.1:{port}", auto_offset_reset="earliest") as consumer:
        for one in ranges:
            partition = TopicPartition(one["topic"], one["partition"])
            consumer.assign([partition])
            check_equal(f"the start of {partition}", consumer.position(partition), one["start"])
            while consumer.position(partition) != one["end"]:
                check(time.monotonic() < deadline, f"the Python client stays at {consumer.position(partition)} of {one}")
                for record in consumer.poll(0.1):
                    yield [*partition, record.offset, record.timestamp_ms, text(record.key), text(record.value),
                           [[name, text(value)] for name, value in record.headers]]


def balsa_http(port, ranges):
    def value(message):
        return None if message.get("nullValue") else text(base64.b64decode(message.get("value", "")))

    for one in ranges:
        target, offset = {"topic": one["topic"], "partition": one["partition"]}, one["start"]
        while True:
            fetched, = http("FetchService/Fetch", {"partitions": [{"target": target, "offset": offset}]}, port)["partitions"]
            check("data" in fetched, f"the fetch at {offset} failed: {fetched.get('error')}")
            data = fetched["data"]
            check_equal(f"the bounds of {target}", [int(data.get(name, 0)) for name in ("logStartOffset", "highWatermark")], [one["start"], one["end"]])
            for record in data.get("records", {}).get("records", []):
                yield [*target.values(), int(record.get("offset", 0)), int(record.get("timestampMs", 0)),
                       text(base64.b64decode(record.get("key", ""))) if record.get("hasKey") else None, value(record),
                       [[header["key"], value(header)] for header in record.get("headers", [])], "APPEND" in record["timestampType"]]
            if int(data["nextOffset"]) == one["end"]:
                break
            check(int(data["nextOffset"]) > offset, f"a fetch over HTTP stays at {offset} of {one}")
            offset = int(data["nextOffset"])


# kafkajs has no codec but gzip.
WITH_ALL_CODECS = (kcat, balsa_java, balsa_python, balsa_typescript, balsa_http)


def check_all(readers, port, source, topics):
    expected = source.read(topics)
    ranges = [{"topic": name.rpartition("-")[0], "partition": int(name.rpartition("-")[2]), "start": start, "end": end}
              for name, (start, end) in source.bounds(topics).items()]
    for reader in readers:
        rows = list(reader(port, ranges))
        check(rows, f"{reader.__name__} has read nothing")
        found = {name: [row[2:] for row in rows if f"{row[0]}-{row[1]}" == name] for name in expected}
        fields = len(rows[0]) - 2
        check_equal(reader.__name__, found, {name: [list(record[:fields]) for record in records] for name, records in expected.items()})
        passed(f"{reader.__name__} reads the same {len(rows)} records in {len(ranges)} partitions")
    check_equal("the lag of kcat", lagging(f"kcat-{port}", port, ranges), [])
