"""Keeps a producer and a consumer of kcat and of the Python client running, on the host or in a container.

Usage: clients.py PLACE GRPC_BOOTSTRAP KAFKA_BOOTSTRAP

For each line of input, both producers write to every partition. The line is echoed once both consumers have read
what the producers in both places wrote.
"""
import itertools
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "client/python"))
import balsa

place, grpc, kafka = sys.argv[1:]
PARTITIONS = range(3)
# kcat sends nothing until it has filled its input buffer.
PADDING = "x" * 2048

kcat = ["kcat", "-b", kafka, "-t", "both", "-E", "-q"]
writers = [subprocess.Popen([*kcat, "-P", "-p", str(partition)], stdin=subprocess.PIPE, text=True) for partition in PARTITIONS]
reader = subprocess.Popen([*kcat, "-C", "-u", "-o", "beginning"], stdout=subprocess.PIPE, text=True)
try:
    with balsa.Producer(grpc) as producer, balsa.Consumer(grpc, group=place, auto_offset_reset="earliest") as consumer:
        consumer.subscribe("both")
        by_python, by_kcat = set(), set()
        for stage in map(str.strip, sys.stdin):
            for partition, writer in enumerate(writers):
                print(stage, place, "kcat", partition, file=writer.stdin)
                print(PADDING, file=writer.stdin, flush=True)
                producer.send("both", f"{stage} {place} python {partition}".encode(), partition=partition).result()
            expected = set(map(" ".join, itertools.product([stage], ["host", "container"], ["kcat", "python"], map(str, PARTITIONS))))
            while not expected <= by_python:
                by_python |= {record.value.decode() for record in consumer.poll(timeout=1)}
            consumer.commit()
            while not expected <= by_kcat:
                by_kcat.add(next(reader.stdout).strip())
            print(stage, flush=True)
finally:
    for process in [reader, *writers]:
        process.kill()
