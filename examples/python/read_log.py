"""Reads the data directory of a broker that is down, by docs/reference/storage-format.md alone: no Balsa code, no library.

Argument: the directory. Verifies the checksums of all live data, prints a summary, and exits with 1 on corruption.
For simplicity it reads only journal blocks of the current generation, and does not distinguish torn writes from bit rot.
"""

import os
import struct
import sys
import uuid

BLOCK = 4096
BLOCK_HEADER = 64
ENTRY_HEADER = 64
JOURNAL_FORMAT = 4
RECORD_NAMES = {
    1: "groups", 2: "hard state", 3: "entries", 4: "truncated", 5: "commit hint",
    6: "group created", 7: "group dropped", 8: "group state", 9: "checkpoint", 10: "log reset",
    11: "direct-to-segment entries",
}


def _table():
    rows = []
    for byte in range(256):
        value = byte
        for _ in range(8):
            value = value >> 1 ^ (0x82F63B78 if value & 1 else 0)
        rows.append(value)
    return rows


CRC_TABLE = _table()


def crc32c(data, crc=0):
    """Castagnoli; pass a previous result as `crc` to continue the checksum."""
    crc ^= 0xFFFFFFFF
    table = CRC_TABLE
    for byte in data:
        crc = crc >> 8 ^ table[(crc ^ byte) & 0xFF]
    return crc ^ 0xFFFFFFFF


class CorruptionError(Exception):
    pass


def require(condition, what):
    if not condition:
        raise CorruptionError(what)


def read_identity(directory):
    with open(os.path.join(directory, "balsa.properties"), "rb") as file:
        text = file.read()
    body, _, checksum = text.rpartition(b"checksum=")
    require(checksum.strip() == b"%08x" % crc32c(body), "balsa.properties does not match its checksum")
    lines = [line for line in body.decode().splitlines() if "=" in line and not line.startswith("#")]
    return dict(line.split("=", 1) for line in lines)


# ---- journal ---------------------------------------------------------------------------------------------------------


def read_frames(path, generation, owner):
    """Complete frames of one journal file as (lsn, durable lsn, flags, body), in order."""
    frames = []
    parts = {}
    with open(path, "rb") as file:
        number = 0
        while block := file.read(BLOCK):
            frame = read_block(block, number, generation, owner)
            if frame is not None:
                lsn, durable, in_frame, count, length, flags = frame
                parts.setdefault(lsn, {})[in_frame] = block[BLOCK_HEADER:]
                if len(parts[lsn]) == count:
                    blocks = parts.pop(lsn)
                    body = b"".join(blocks[i] for i in range(count))[:length]
                    frames.append((lsn, durable, flags, body))
            number += 1
    return frames


def read_block(block, number, generation, owner):
    """Returns a block's frame header; None if it was not written in this generation."""
    if len(block) < BLOCK:
        return None
    magic, checksum, block_owner, block_generation, lsn, durable = struct.unpack_from(">IIQQQQ", block)
    in_file, in_frame, count, length, _, flags, version = struct.unpack_from(">IIIIIHH", block, 40)
    if block_generation != generation or generation == 0:
        return None
    require(checksum == crc32c(block[8:]), f"block {number} of generation {generation} is corrupt")
    require((magic, block_owner, in_file) == (0x424A4231, owner, number), f"block {number} has an unexpected header")
    require(version == JOURNAL_FORMAT, f"block {number} has the unknown journal format {version}")
    return lsn, durable, in_frame, count, length, flags


def read_records(body):
    at = 0
    while at < len(body):
        length, kind = struct.unpack_from(">IB", body, at)
        (group,) = struct.unpack_from(">Q", body, at + 8)
        require(16 <= length <= len(body) - at, "a journal record reaches beyond its frame")
        yield kind, group, body[at + 16 : at + length]
        at += length


def take_replica(data, at):
    return at + 20


def take_hard_state(data, at):
    term, voted = struct.unpack_from(">II", data, at)
    return term, take_replica(data, at + 8) if voted else at + 8


def take_name(data, at):
    (length,) = struct.unpack_from(">I", data, at)
    topic = data[at + 4 : at + 4 + length].decode()
    (partition,) = struct.unpack_from(">I", data, at + 4 + length + 16)
    return f"{topic}-{partition}"


def read_journal(directory, owner):
    """Replicas by group id as (directory name, checkpoint), and how many records of each kind there are."""
    replicas, dropped, counts, frames = {}, set(), {}, {}
    for name in sorted(os.listdir(directory)):
        if name.endswith(".journal"):
            for frame in read_frames(os.path.join(directory, name), int(name[:20]), owner):
                frames.setdefault(frame[0], frame)
    for lsn in sorted(frames):
        for kind, group, data in read_records(frames[lsn][3]):
            counts[RECORD_NAMES[kind]] = counts.get(RECORD_NAMES[kind], 0) + 1
            if kind in (6, 8, 10):
                dropped.discard(group)
            if kind == 6:
                replicas[group] = (take_name(data, 0), None)
            elif kind == 7:
                dropped.add(group)
            elif kind == 8:
                base, position, _, length = struct.unpack_from(">qQII", data, 16)
                last_index, last_term, _, next_offset = struct.unpack_from(">QIIQ", data, 40)
                _, at = take_hard_state(data, 40 + length)
                name = take_name(data, at)
                replicas[group] = (name, (last_index, last_term, next_offset, base, position) if base >= 0 else None)
            elif kind == 10:
                (length,) = struct.unpack_from(">I", data)
                _, at = take_hard_state(data, 4 + length)
                replicas[group] = (take_name(data, at), None)
    return {group: replica for group, replica in replicas.items() if group not in dropped}, counts, len(frames)


# ---- segments --------------------------------------------------------------------------------------------------------


def read_segment_header(data, path, group):
    require(data[:8] == b"BALSASEG", f"{path}: no segment header")
    length, checksum, version = struct.unpack_from(">III", data, 8)
    require(20 <= length <= len(data), f"{path}: the segment header is truncated")
    require(checksum == crc32c(data[16:length], crc32c(data[:12])), f"{path}: the segment header is corrupt")
    _, found, base_index, base_offset = struct.unpack_from(">IQQQ", data, 20)
    require((version, found) == (2, group), f"{path}: belongs to group {found}")
    return length, base_index, base_offset


def read_segment(path, group, end, previous):
    """Entries, records, last index and next offset of a segment up to a position, every byte verified."""
    with open(path, "rb") as file:
        data = file.read(end)
    require(len(data) == end, f"{path}: ends at byte {len(data)}, not {end}")
    at, index, offset = read_segment_header(data, path, group)
    require(previous in ((None, None), (index - 1, offset)), f"{path}: a segment before it is missing")
    entries = records = 0
    while at < end:
        where = f"{path} at byte {at}"
        length, checksum, found, _, kind, _, _ = struct.unpack_from(">IIQIBBH", data, at)
        base_offset, count, payload_checksum = struct.unpack_from(">QII", data, at + 24)
        header = data[at : at + ENTRY_HEADER]
        require(checksum == crc32c(header[8:], crc32c(header[:4])), f"{where}: the entry's header is corrupt")
        require((found, base_offset) == (index, offset), f"{where}: found entry {found}, expected {index}")
        payload = data[at + ENTRY_HEADER : at + length]
        covered = payload[21:] if kind == 1 else payload
        require(payload_checksum == crc32c(covered), f"{where}: the payload of entry {index} is corrupt")
        require(kind == 1 or count == 0, f"{where}: entry {index} is no batch, but takes offsets")
        last_delta, present = struct.unpack_from(">i30xi", payload, 23) if kind == 1 else (-1, 0)
        require(0 <= present <= count == last_delta + 1, f"{where}: entry {index} does not match its offset range")
        at, index, offset = at + length, index + 1, offset + count
        entries, records = entries + 1, records + present
    return entries, records, index - 1, offset


def read_partition(directory, group, checkpoint):
    if checkpoint is None:
        return 0, 0
    last_index, _, next_offset, active, position = checkpoint
    entries = records = 0
    end_index = end_offset = None
    for name in sorted(os.listdir(directory)):
        number = int(name[:20]) if name.endswith(".log") else None
        if number is None or number > active:
            continue
        path = os.path.join(directory, name)
        end = position if number == active else os.path.getsize(path)
        more, more_records, end_index, end_offset = read_segment(path, group, end, (end_index, end_offset))
        entries, records = entries + more, records + more_records
    require((end_index, end_offset) == (last_index, next_offset), f"{directory}: does not end at the checkpoint")
    return entries, records


def count_journals(directory):
    counts = [int(name.split(".")[2]) for name in os.listdir(directory) if name.startswith("balsa.journals.")]
    require(counts, "balsa.journals.<count> is missing")
    return max(counts)


def main(directory):
    identity = read_identity(directory)
    directory_id = uuid.UUID(identity.get("directory.id", identity["incarnation"])).int
    owner = (directory_id >> 64) ^ (directory_id & 0xFFFFFFFFFFFFFFFF)
    replicas = {}
    for number in range(count_journals(directory)):
        name = f"journal-{number}" if number else "journal"
        require(os.path.isdir(os.path.join(directory, name)), f"{name} is missing")
        found, counts, frames = read_journal(os.path.join(directory, name), owner ^ number << 32)
        require(found.keys().isdisjoint(replicas), f"{name} has a replica of another journal")
        replicas.update(found)
        print(f"broker {identity['broker.id']}: {frames} frames in {name}, {counts}")
    corrupt = 0
    for group, (name, checkpoint) in sorted(replicas.items()):
        try:
            entries, records = read_partition(os.path.join(directory, "topics", name), group, checkpoint)
            print(f"{name} (group {group}): {entries} entries, {records} records in segments up to the checkpoint")
        except CorruptionError as error:
            corrupt += 1
            print(f"{name} (group {group}): {error}")
    return 1 if corrupt else 0


if __name__ == "__main__":
    try:
        sys.exit(main(sys.argv[1]))
    except CorruptionError as error:
        sys.exit(f"corrupt: {error}")
