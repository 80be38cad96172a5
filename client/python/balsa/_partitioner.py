import struct

_SEED = 0x9747B28C
_MULTIPLIER = 0x5BD1E995
_UINT32 = 0xFFFFFFFF


def partition_for_key(key: bytes, partitions: int) -> int:
    """Returns the partition that Balsa's clients and Kafka's Java client choose for a key (32-bit MurmurHash2)."""
    whole = len(key) & ~3
    state = _SEED ^ len(key)
    for (word,) in struct.iter_unpack("<I", key[:whole]):
        word = word * _MULTIPLIER & _UINT32
        state = (state * _MULTIPLIER ^ (word ^ word >> 24) * _MULTIPLIER) & _UINT32
    if whole < len(key):
        state = (state ^ int.from_bytes(key[whole:], "little")) * _MULTIPLIER & _UINT32
    state = (state ^ state >> 13) * _MULTIPLIER & _UINT32
    return ((state ^ state >> 15) & 0x7FFFFFFF) % partitions
