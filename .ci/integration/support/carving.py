"""Searches bytes for a value, also in the compressed streams that begin anywhere in them.

It knows no file format, so it also finds what a reader skips, such as unused entries of a Parquet dictionary.
"""

import re
import zlib
from collections.abc import Iterator
from functools import cache

from compression import zstd

GZIP_START, ZSTD_START = b"\x1f\x8b\x08", b"\x28\xb5\x2f\xfd"
LONGEST_S2_BLOCK = 1 << 24


def streams(data: bytes, start: bytes) -> Iterator[memoryview]:
    """Yields the rest of data from each match of the pattern start."""
    return (memoryview(data)[match.start():] for match in re.finditer(start, data))


def inflate(stream: memoryview, window_bits: int) -> bytes:
    try:
        return zlib.decompressobj(window_bits).decompress(stream)
    except zlib.error:  # no stream begins here
        return b""


def decode_zstd(stream: memoryview) -> bytes:
    try:
        return zstd.ZstdDecompressor().decompress(stream)
    except zstd.ZstdError:  # no frame begins here
        return b""


def decode_s2(stream: memoryview) -> bytes:
    """Returns the text of a block of S2 or Snappy, or nothing if no block begins here."""
    at = 0

    def number(size: int) -> int:
        nonlocal at
        at += size
        return int.from_bytes(stream[at - size:at], "little")

    size = 0
    for shift in range(0, 28, 7):
        byte = number(1)
        size |= (byte & 127) << shift
        if byte < 128:
            break
    text, distance = bytearray(), 0
    while len(text) < size <= LONGEST_S2_BLOCK and at < len(stream):
        code, kind = divmod(number(1), 4)
        if kind == 0:
            length = 1 + (code if code < 60 else number(code - 59))
            text += stream[at:at + min(length, size)]
            at += length
            continue
        if kind > 1:
            length, distance = code + 1, number(2 * (kind - 1))
        elif near := (code >> 3) << 8 | number(1):
            length, distance = 4 + (code & 7), near
        elif code < 5:  # S2 repeats the last distance
            length = 4 + code
        else:
            length = 4 + number(code - 4) + (4, 1 << 8, 1 << 16)[code - 5]
        if not 0 < distance <= len(text) or len(text) + length > size:
            return b""
        text += (text[-distance:][:length] * (length // distance + 1))[:length]
    return bytes(text) if len(text) == size else b""


@cache
def encodings_with(value: bytes, data: bytes) -> frozenset[str]:
    """Returns the encodings in which data has value: plain, gzip, zstd, deflate or s2."""
    found = {"plain"} if value in data else set()
    if any(value in inflate(s, 31) for s in streams(data, re.escape(GZIP_START))):
        found.add("gzip")
    if any(value in decode_zstd(s) for s in streams(data, re.escape(ZSTD_START))):
        found.add("zstd")
    if data.startswith(GZIP_START):
        return frozenset(found)
    # These two have no magic number, so each offset is tried. Zeros begin neither, and fill most of a catalog.
    if any(value in inflate(s[:1 << 16], -15) for s in streams(data, b"[^\0]")):
        found.add("deflate")
    if any(value in decode_s2(s) for s in streams(data, b"[^\0]")):
        found.add("s2")
    return frozenset(found)
