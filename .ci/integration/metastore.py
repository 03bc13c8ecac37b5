#!/usr/bin/env python3
"""winnow reads, changes and outlives a real Hive metastore, of Hive 4.0.1, 3.1.3 and 2.3.9.

usage: metastore.py WINNOW [PARTITIONS]

It lists, prunes and adds PARTITIONS partitions (default 1000), has the metastore find partitions with odd values, and kills it while clients ask; no
question may fail. It needs Java 17, Maven and $WINNOW_SHARED/real, which fetches the metastores into its cache.
"""

import itertools
import os
import signal
import subprocess
import sys
import threading
import time
import urllib.error
import urllib.request
from collections.abc import Callable
from pathlib import Path

from support.serving import Server, answers

REAL = Path(os.environ.get("WINNOW_SHARED", Path(__file__).resolve().parents[3] / "shared"), "real")


class Metastore:
    """A metastore that can be killed and started again with the tables that it had."""

    def __init__(self, version: str) -> None:
        self.env = {**os.environ, "WINNOW_METASTORE_VERSION": version, "WINNOW_REAL_NAME": f"proof-{os.getpid()}"}
        self.path = Path(__file__).with_name("metastore2.sh") if version == "2" else REAL / "metastore.sh"
        said = self.script("start")
        self.uri = said.partition("WINNOW_METASTORE_URI=")[2].split()[0]
        self.port = int(self.uri.rpartition(":")[2])
        cache = Path(os.environ.get("WINNOW_REAL_CACHE", Path.home() / ".cache/winnow-real"))
        name = "metastore" if version == "4" else "metastore" + version
        self.folder = cache / "run" / f"{name}-proof-{os.getpid()}"
        self.pid = int((self.folder / "pid").read_text())
        self.command = Path(f"/proc/{self.pid}/cmdline").read_bytes().decode().split("\0")[:-1]
        self.again: subprocess.Popen[bytes] | None = None

    def script(self, verb: str) -> str:
        return subprocess.run([str(self.path), verb], env=self.env, check=True, stdout=subprocess.PIPE, text=True).stdout

    def restart(self) -> None:
        """Kills it and starts it again after 10 seconds."""
        os.kill(self.pid, signal.SIGKILL)
        while answers(self.port):
            time.sleep(0.05)
        time.sleep(10)
        (self.folder / "data" / "db" / "db.lck").unlink(missing_ok=True)
        with (self.folder / "again.log").open("wb") as log:
            self.again = subprocess.Popen(self.command, cwd=self.folder, stdout=log, stderr=log)
        end = time.monotonic() + 400
        while not answers(self.port):
            if self.again.poll() is not None or time.monotonic() > end:
                sys.exit("the metastore does not start again: " + (self.folder / "again.log").read_text()[-1000:])
            time.sleep(0.1)

    def stop(self) -> None:
        if self.again:
            self.again.kill()
            self.again.wait()
        self.script("stop")


def ask(server: Server, sql: str) -> str:
    request = urllib.request.Request(f"http://{server.http}/v1/query", sql.encode(), {"Accept": "text/csv"})
    try:
        with urllib.request.urlopen(request, timeout=300) as answer:
            return str(answer.read().decode()).partition("\n")[2].strip().replace("\r", "")
    except urllib.error.HTTPError as e:
        raise RuntimeError(f"{sql[:200]}: {e.read().decode()[:500]}") from e


class Proof:
    def __init__(self, server: Server) -> None:
        self.server = server
        self.failed = 0

    def want(self, what: str, sql: str, want: str) -> None:
        begun = time.monotonic()
        got = ask(self.server, sql)
        print(f"  {what}: {time.monotonic() - begun:.2f} s")
        if got != want:
            self.failed += 1
            print(f"  FAILED: {sql[:200]} is {got[:200]!r}, want {want!r}")


def outlives(proof: Proof, table: str, away: Callable[[], None]) -> None:
    """Four clients ask about partitions of a table while its catalog is away, which away carries out."""
    done = threading.Event()
    errors: list[str] = []
    asked = [0] * 4

    def client(i: int) -> None:
        while not done.is_set():
            try:
                if (got := ask(proof.server, f"select count(*), max(day) from {table} where day <= '00009'")) != "10,00009":
                    errors.append(got)
            except (RuntimeError, OSError) as e:
                errors.append(str(e))
            asked[i] += 1
            time.sleep(0.1)

    threads = [threading.Thread(target=client, args=[i], daemon=True) for i in range(4)]
    for t in threads:
        t.start()
    time.sleep(1)
    begun = time.monotonic()
    away()
    gone = time.monotonic() - begun
    time.sleep(2)
    done.set()
    for t in threads:
        t.join()
    print(f"  away for {gone:.0f} s: {sum(asked)} questions, {len(errors)} failed")
    if errors or not all(asked):
        proof.failed += 1
        print("  FAILED:", errors[:3])


def filters(proof: Proof) -> None:
    """The partitions that the metastore finds by a filter have the rows that winnow finds in the list of all."""
    texts = ["a", "A", "a_b", "aXb", "a b", "a:b", "10", "9", "2024-01-02", "2024-1-10", "2024-01-02 03", "2024-12-31", "__HIVE_DEFAULT_PARTITION__"]
    for text, number in itertools.product(texts, ["7", "07", "10", "-1", "__HIVE_DEFAULT_PARTITION__"]):
        file = Path(proof.server.folder.name, "odd", "s=" + text.replace(":", "%3A"), "n=" + number, "a")
        file.parent.mkdir(parents=True)
        file.write_text(f"{text} and {number}\n")
    ask(proof.server, f"create external table hive.logs.odd (v string) partitioned by (s string, n int) location '{proof.server.folder.name}/odd'")
    ask(proof.server, "msck repair table hive.logs.odd")
    conditions = [f"s {op} '{text}'" for op in ("=", ">=", "<") for text in texts[:-1]] + [f"n {op} {n}" for op in ("=", ">", "<=") for n in (7, -1)]
    conditions += ["s in ('a', '9') and n in (7, 10)", "'9' > s and s >= '2024-01-02' and n = 7", "'a' in (s, 'a')"]
    filtered = 0
    for condition in conditions:
        want = ask(proof.server, f"select v from hive.logs.odd where if({condition}, 1, 0) = 1 order by v")
        ask(proof.server, "refresh table hive.logs.odd")
        filtered += "/?" in ask(proof.server, f"explain select v from hive.logs.odd where {condition}")  # the number of all is not known
        ask(proof.server, "refresh table hive.logs.odd")
        if (got := ask(proof.server, f"select v from hive.logs.odd where {condition} order by v")) != want:
            proof.failed += 1
            print(f"  FAILED: where {condition}: {got!r}, want {want!r}")
    print(f"  {len(conditions)} conditions, {filtered} of them checked by the metastore")
    proof.failed += not filtered


def check(winnow: str, version: str, partitions: int) -> int:
    metastore = Metastore(version)
    try:
        with Server(winnow, "--metastore", metastore.uri) as server:
            print(f"metastore of Hive {version}, {partitions} partitions")
            folder = Path(server.folder.name, "t")
            for i in range(10):
                day = folder / f"day={i:05}"
                day.mkdir(parents=True)
                (day / "a.csv").write_text(f"{i},x\n")
            proof = Proof(server)
            ask(server, f"create database hive.logs location '{server.folder.name}/logs.db'")
            ask(server, "create external table hive.logs.t (n int, s string) partitioned by (day string) "
                f"row format delimited fields terminated by ',' location '{folder}'")
            proof.want("found by msck repair", "msck repair table hive.logs.t", "")
            proof.want("read", "select sum(n), count(*) from hive.logs.t", "45,10")
            more = " ".join(f"partition (day='{i:05}')" for i in range(10, partitions))
            proof.want("added", f"alter table hive.logs.t add {more}", "")
            with Server(winnow, "--metastore", metastore.uri) as other:
                first = Proof(other)
                first.want("one of them read by another server", "select n from hive.logs.t where day = '00007'", "7")
                first.want("all listed", 'select count(*) from hive.logs."t$partitions"', str(partitions))
                first.want("listed again", 'select count(*) from hive.logs."t$partitions"', str(partitions))
                proof.failed += first.failed
            filters(proof)
            outlives(proof, "hive.logs.t", metastore.restart)
            proof.want("inserted", "insert into hive.logs.t partition (day='99999') values (1, 'y')", "")
            proof.want("read", "select s from hive.logs.t where day = '99999'", "y")
            proof.want("dropped", "drop table hive.logs.t", "")
            return proof.failed
    finally:
        metastore.stop()


def main() -> int:
    if len(sys.argv) not in (2, 3):
        print(__doc__)
        return 2
    partitions = int(sys.argv[2]) if len(sys.argv) == 3 else 1000
    failed = sum(check(sys.argv[1], version, partitions) for version in ("4", "3", "2"))
    print("all right" if failed == 0 else f"{failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
