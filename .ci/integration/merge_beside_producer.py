#!/usr/bin/env python3
"""Checks that CONCATENATE merges small gzip objects in SeaweedFS without loss, beside a producer and queries.

It bounds the memory of the merge and its requests for each object. Queries run in the merge's warehouse and in another
one. The latter cannot keep files from going to the trash, so its queries may fail with CHANGED.
"""

import argparse
import gzip
import hashlib
import os
import re
import resource
import select
import socket
import socketserver
import sys
import tempfile
import threading
import time
from collections import Counter
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress
from pathlib import Path
from subprocess import PIPE, Popen
from typing import Any
from urllib.parse import urlsplit

from support.session import Broken, Session
from support.storage import S3, server

MAX_MEGABYTES, MAX_REQUESTS = 512, 2.5
FOLDER = "lake/t"
SETTINGS = ["set winnow.force.overwrite=true", "set winnow.merge.min.age=0s"]
MERGE = "alter table t concatenate"


def records(number: int) -> list[bytes]:
    """Returns the lines of an object. Decoding and encoding them would change their bytes."""
    return [f'{{"id": {2 * number + i},  "undeclared":[1.50, "\\u00e9é"]}}\n'.encode() for i in range(2)]


def content(number: int) -> bytes:
    return gzip.compress(b"".join(records(number)), 1, mtime=0)


def name_of(number: int) -> str:
    return f"{FOLDER}/log-{number:x}.json.gz"


class Relay(socketserver.ThreadingTCPServer):
    """Passes connections on to S3, and records the kind of each request."""

    daemon_threads, request_queue_size = True, 1024

    def __init__(self, store: S3) -> None:
        super().__init__(("127.0.0.1", 0), socketserver.BaseRequestHandler)
        self.upstream = ("127.0.0.1", urlsplit(store.url).port or 0)
        url = f"http://127.0.0.1:{self.server_address[1]}"
        self.env = {**store.env, "AWS_ENDPOINT_URL": url, "WINNOW_S3_ENDPOINT": url}
        self.requests: list[str] = []
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def finish_request(self, client: object, _: object) -> None:
        assert isinstance(client, socket.socket)
        with socket.create_connection(self.upstream) as upstream, suppress(ConnectionError):
            routes = {client.fileno(): (client, upstream), upstream.fileno(): (upstream, client)}
            readable = select.poll()
            for end in client, upstream:
                readable.register(end, select.POLLIN)
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while True:
                source, target = routes[readable.poll()[0][0]]
                data = source.recv(1 << 16)
                if not data:
                    return
                # A client waits for each response, so a request begins a read.
                line = re.match(rb"([A-Z]+) (/\S*) HTTP/1.1\r\n", data)
                if line:
                    method = "LIST" if b"list-type=" in line[2] else line[1].decode()
                    self.requests.append(method + (" trash" if b".winnow-trash" in line[2] else ""))
                target.sendall(data)


class Check:
    def __init__(self, store: S3, objects: int) -> None:
        self.store, self.objects, self.delivered = store, objects, objects
        self.merged = threading.Event()

    def deliver(self, number: int) -> None:
        self.store.write(name_of(number), content(number))

    def produce(self) -> None:
        while not self.merged.wait(0.1):
            self.deliver(self.delivered)
            self.delivered += 1

    def query(self, session: Session, may_change: bool = False) -> str:
        """Checks that a query has each earlier object once, and later ones once or not at all."""
        earlier = self.delivered
        answer = session.ask("select id from t")
        if may_change and answer.error.startswith("CHANGED"):
            return "CHANGED"
        seen = Counter(int(n) for (n,) in answer.rows)
        later = [n for n in range(earlier, self.delivered + 1) if 2 * n in seen]
        expected = Counter(2 * n + i for n in [*range(earlier), *later] for i in range(2))
        if answer.error or seen != expected:
            raise Broken(f"{session.process.args!r}: {answer.error or difference(seen, expected)} {answer.warnings}")
        return "exact"

    def keep_querying(self, session: Session, may_change: bool) -> dict[str, int]:
        outcomes = Counter([self.query(session, may_change)])
        while not self.merged.wait(self.objects / 10_000):  # The pause leaves CPU time for the merge.
            outcomes[self.query(session, may_change)] += 1
        return dict(outcomes)

    def merge(self, merger: Session, same: Session, other: Session) -> None:
        with ThreadPoolExecutor(3) as pool:
            producer = pool.submit(self.produce)
            own, foreign = pool.submit(self.keep_querying, same, False), pool.submit(self.keep_querying, other, True)
            began = time.monotonic()
            try:
                answer = merger.must(MERGE)
            finally:
                self.merged.set()
            print(f"merged in {time.monotonic() - began:.0f} s: {answer.rows} {answer.warnings}")
            producer.result()
            print(f"queries of the same warehouse: {own.result()}; of another: {foreign.result()}")
        self.query(same)
        self.query(other)

    def check_files(self) -> int:
        """Compares the folder and the trash with what was delivered, and returns the number of merged objects."""
        etags = {name: etag for name, etag in self.store.etags("lake").items() if not name.endswith("/")}
        gone = [n for n in range(self.delivered) if name_of(n) not in etags]
        stayed = set(range(self.objects)).difference(gone)
        if stayed:
            raise Broken(f"{len(stayed)} originals are still in the folder, such as {name_of(min(stayed))}")
        trash = {(Path(name).name, etag) for name, etag in etags.items() if name.startswith("lake/.winnow-trash/")}
        for n in gone:
            if (Path(name_of(n)).name + ".replaced", hashlib.md5(content(n)).hexdigest()) not in trash:
                raise Broken(f"the trash has no exact copy of {name_of(n)}")
        files = [name for name in etags if name.startswith(FOLDER + "/")]
        lines = Counter[bytes]()
        for name in files:
            if not name.endswith(".gz"):
                raise Broken(f"{name} is not a gzip file")
            lines.update(gzip.decompress(self.store.read(name)).splitlines(keepends=True))
        expected = Counter(line for n in range(self.delivered) for line in records(n))
        if lines != expected:
            raise Broken("records in the folder: " + difference(lines, expected))
        written = len(files) - (self.delivered - len(gone))
        print(f"{len(gone)} objects became {written}, {self.delivered - self.objects} arrived, each record is there once")
        if written > max(2, len(gone) // 100):
            raise Broken("the merged objects are too many")
        return len(gone)


def difference(seen: Counter[Any], expected: Counter[Any]) -> str:
    missing, extra = list(expected - seen), list(seen - expected)
    return f"{len(missing)} missing, such as {missing[:3]}, and {len(extra)} extra, such as {extra[:3]}"


def run(winnow: str, home: Path, store: S3, objects: int) -> None:
    check, merging, reading = Check(store, objects), Relay(store), Relay(store)
    began = time.monotonic()
    with ThreadPoolExecutor(8) as pool:
        list(pool.map(check.deliver, range(objects)))
    print(f"delivered {objects} objects in {time.monotonic() - began:.0f} s", flush=True)
    declare = f"create external table t (id int) stored as jsonfile location '{store.root}/{FOLDER}'"
    with Session(winnow, home / "same", merging.env) as merger, Session(winnow, home / "other", store.env) as other:
        other.must(declare)
        for sql in [declare, *SETTINGS]:
            merger.must(sql)
        merging.requests.clear()
        with Session(winnow, home / "same", reading.env) as same:
            check.merge(merger, same, other)
            peak, readers_peak = (s.counter("status", "VmHWM") * 1024 / 1e6 for s in (merger, same))
    # The last reader of replaced files moves them to the trash. Only its reads of the table do not count.
    finishing = [kind for kind in reading.requests if kind not in ("GET", "LIST")]
    print(f"requests of the merge: {dict(Counter(merging.requests))}; of the reader: {dict(Counter(finishing))}")
    print(f"peak memory of the merge: {peak:.0f} MB; of the reader: {readers_peak:.0f} MB")
    each = (len(merging.requests) + len(finishing)) / check.check_files()
    print(f"{each:.2f} requests for each object")
    if peak > MAX_MEGABYTES or each > MAX_REQUESTS:
        raise Broken(f"the bounds are {MAX_MEGABYTES} MB and {MAX_REQUESTS} requests for each object")


@contextmanager
def mock() -> Iterator[dict[str, str]]:
    """Runs the S3 mock of the fault tests in a process of its own, until its input is closed."""
    command = [sys.executable, "-c", "import mocks, sys; print(mocks.S3().url, flush=True); sys.stdin.read()"]
    with Popen(command, cwd=Path(__file__).parents[1] / "faults", stdin=PIPE, stdout=PIPE, text=True) as process:
        assert process.stdout
        url = process.stdout.readline().strip()
        yield {"AWS_ENDPOINT_URL": url, "AWS_REGION": "us-east-1", "AWS_ACCESS_KEY_ID": "x", "AWS_SECRET_ACCESS_KEY": "x"}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("winnow", type=os.path.abspath)
    parser.add_argument("--objects", type=int, default=1200)
    parser.add_argument("--mock", action="store_true", help="use a mock of S3, which takes less CPU time")
    args = parser.parse_args()
    _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))  # The relays have hundreds of connections.
    s3 = mock() if args.mock else server("seaweedfs")
    with tempfile.TemporaryDirectory(prefix="winnow-test-") as home, s3 as env:
        try:
            run(args.winnow, Path(home), S3(env), args.objects)
        except Broken as failure:
            sys.exit(f"FAILED: {failure}")


if __name__ == "__main__":
    main()
