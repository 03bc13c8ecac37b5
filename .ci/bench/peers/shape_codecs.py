"""Compresses and decompresses files. With the arguments FOLDER and CODEC, it writes the copy FOLDER_CODEC."""

import bz2
import struct
import sys
from collections.abc import Callable, Iterator
from pathlib import Path

import pyarrow

SNAPPY_BLOCK = 200_000
SNAPPY_HEADER = struct.Struct(">II")  # Hadoop's framing: the size of a block before and after compression
BZIP2_FILES = 4  # Half of the data is enough for so slow a codec.


def compress_snappy(text: bytes) -> Iterator[bytes]:
    for start in range(0, len(text), SNAPPY_BLOCK):
        block = text[start : start + SNAPPY_BLOCK]
        stored = pyarrow.compress(block, "snappy", asbytes=True)
        yield SNAPPY_HEADER.pack(len(block), len(stored)) + stored


def decompress_snappy(stored: memoryview) -> Iterator[bytes]:
    while stored:
        size, stored_size = SNAPPY_HEADER.unpack_from(stored)
        end = SNAPPY_HEADER.size + stored_size
        yield pyarrow.decompress(stored[SNAPPY_HEADER.size : end], size, "snappy")
        stored = stored[end:]


def source(path: str) -> str | bytes:
    """Returns the text of a file if Polars lacks its codec, and otherwise the path."""
    if path.endswith(".bz2"):
        return bz2.decompress(Path(path).read_bytes())
    if path.endswith(".snappy"):
        return b"".join(decompress_snappy(memoryview(Path(path).read_bytes())))
    return path


def main(folder: str, codec: str) -> None:
    compressors: dict[str, Callable[[bytes], bytes]] = {
        "zst": pyarrow.Codec("zstd", 3).compress,
        "bz2": bz2.compress,
        "snappy": lambda text: b"".join(compress_snappy(text)),
    }
    partial = Path(f"{folder}_{codec}.partial")
    partial.mkdir(exist_ok=True)
    for path in sorted(Path(folder).iterdir())[: BZIP2_FILES if codec == "bz2" else None]:
        (partial / f"{path.name}.{codec}").write_bytes(compressors[codec](path.read_bytes()))
    partial.rename(f"{folder}_{codec}")


if __name__ == "__main__":
    main(*sys.argv[1:])
