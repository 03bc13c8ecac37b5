#!/usr/bin/env python3
"""Reads and changes real Hive metastores of versions 4.0.1, 3.1.3 and 2.3.9.

usage: metastore.py WINNOW [PARTITIONS [OLDER]]

It lists, prunes and adds PARTITIONS partitions (default 1000), or OLDER in versions 3 and 2. It filters partitions with unusual values,
and kills the metastore while clients run queries, none of which may fail. It needs micromamba and Maven.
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

from support.servers import CACHE, SERVERS
from support.serving import Server, listens, wait_until


class Metastore:
    """A metastore that can be killed and started again with the tables that it had."""

    def __init__(self, version: str) -> None:
        self.env = {**os.environ, "WINNOW_METASTORE_VERSION": version, "WINNOW_REAL_NAME": f"test-{os.getpid()}"}
        self.path = SERVERS / ("metastore2.sh" if version == "2" else "metastore.sh")
        said = self.script("start")
        self.uri = said.partition("WINNOW_METASTORE_URI=")[2].split()[0]
        self.port = int(self.uri.rpartition(":")[2])
        name = "metastore" if version == "4" else "metastore" + version
        self.folder = CACHE / "run" / f"{name}-test-{os.getpid()}"
        self.pid = int((self.folder / "pid").read_text())
        self.command = Path(f"/proc/{self.pid}/cmdline").read_bytes().decode().split("\0")[:-1]
        self.again: subprocess.Popen[bytes] | None = None

    def script(self, verb: str) -> str:
        return subprocess.run([str(self.path), verb], env=self.env, check=True, stdout=subprocess.PIPE, text=True).stdout

    def restart(self) -> None:
        """Kills it and starts it again after 10 seconds."""
        os.kill(self.pid, signal.SIGKILL)
        while listens(self.port):
            time.sleep(0.05)
        time.sleep(10)  # the length of the outage
        (self.folder / "data" / "db" / "db.lck").unlink(missing_ok=True)
        with (self.folder / "again.log").open("wb") as log:
            self.again = subprocess.Popen(self.command, cwd=self.folder, stdout=log, stderr=log)
        end = time.monotonic() + 400
        while not listens(self.port):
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


class Checker:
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


def outlives(checker: Checker, table: str, away: Callable[[], None]) -> None:
    """Four clients ask about partitions of a table while its catalog is away, which away carries out."""
    done = threading.Event()
    errors: list[str] = []
    asked = [0] * 4

    def client(i: int) -> None:
        while not done.is_set():
            try:
                if (got := ask(checker.server, f"select count(*), max(day) from {table} where day <= '00009'")) != "10,00009":
                    errors.append(got)
            except (RuntimeError, OSError) as e:
                errors.append(str(e))
            asked[i] += 1
            time.sleep(0.1)

    threads = [threading.Thread(target=client, args=[i], daemon=True) for i in range(4)]
    for t in threads:
        t.start()
    wait_until(lambda: all(asked))
    begun = time.monotonic()
    away()
    gone = time.monotonic() - begun
    before = list(asked)
    wait_until(lambda: all(now >= then + 5 for now, then in zip(asked, before, strict=True)), 300)
    # Reads are served from the cache while the circuit breaker is open, but a write would be refused.
    if not wait_until(lambda: ask(checker.server, "select count(*) from sys.breakers where state <> 'closed'") == "0", 120):
        errors.append("the circuit breaker did not close after the outage")
    done.set()
    for t in threads:
        t.join()
    print(f"  away for {gone:.0f} s: {sum(asked)} queries, {len(errors)} failed")
    if errors or not all(asked):
        checker.failed += 1
        print("  FAILED:", errors[:3])


def filters(checker: Checker) -> None:
    """The partitions that the metastore finds by a filter have the rows that winnow finds in the list of all."""
    texts = ["a", "A", "a_b", "aXb", "a b", "a:b", "10", "9", "2024-01-02", "2024-1-10", "2024-01-02 03", "2024-12-31", "__HIVE_DEFAULT_PARTITION__"]
    for text, number in itertools.product(texts, ["7", "07", "10", "-1", "__HIVE_DEFAULT_PARTITION__"]):
        file = Path(checker.server.folder.name, "odd", "s=" + text.replace(":", "%3A"), "n=" + number, "a")
        file.parent.mkdir(parents=True)
        file.write_text(f"{text} and {number}\n")
    ask(checker.server, f"create external table hive.logs.odd (v string) partitioned by (s string, n int) location '{checker.server.folder.name}/odd'")
    ask(checker.server, "msck repair table hive.logs.odd")
    conditions = [f"s {op} '{text}'" for op in ("=", ">=", "<") for text in texts[:-1]] + [f"n {op} {n}" for op in ("=", ">", "<=") for n in (7, -1)]
    conditions += ["s in ('a', '9') and n in (7, 10)", "'9' > s and s >= '2024-01-02' and n = 7", "'a' in (s, 'a')"]
    filtered = 0
    for condition in conditions:
        want = ask(checker.server, f"select v from hive.logs.odd where if({condition}, 1, 0) = 1 order by v")
        ask(checker.server, "refresh table hive.logs.odd")
        filtered += "/?" in ask(checker.server, f"explain select v from hive.logs.odd where {condition}")  # the number of all is not known
        ask(checker.server, "refresh table hive.logs.odd")
        if (got := ask(checker.server, f"select v from hive.logs.odd where {condition} order by v")) != want:
            checker.failed += 1
            print(f"  FAILED: where {condition}: {got!r}, want {want!r}")
    print(f"  {len(conditions)} conditions, {filtered} of them checked by the metastore")
    checker.failed += not filtered


def alters(checker: Checker, version: str, folder: Path) -> None:
    """Each version of the metastore accepts the changes to tables, partitions, views and databases."""
    for sql in (
        f"create external table hive.logs.a (n int) partitioned by (p string) location '{folder}-a'",
        "alter table hive.logs.a add partition (p='a b/c')",
        "alter table hive.logs.a add columns (s string) cascade",
        f"alter table hive.logs.a partition (p='a b/c') set location '{folder}/day=00003'",
        "alter table hive.logs.a partition (p='a b/c') set serdeproperties ('field.delim'=',')",
        "alter table hive.logs.a partition (p='a b/c') rename to partition (p='d')",
        "alter table hive.logs.a set owner user bob",
        "alter table hive.logs.a rename to b",
        "alter database hive.logs set dbproperties ('team'='web')",
        "alter database hive.logs set owner user bob",
        "create view hive.logs.v as select array(1) l",
        "create or replace view hive.logs.v as select * from hive.logs.b",
        "alter view hive.logs.v rename to w",
    ):
        ask(checker.server, sql)
    checker.want("altered", "select * from hive.logs.w", "3,x,d")
    try:
        ask(checker.server, f"alter database hive.logs set location '{folder}-db'")
    except RuntimeError as e:
        if version != "2" or "needs Hive 3" not in str(e):
            raise
    else:
        assert f"{folder}-db" in ask(checker.server, "describe database hive.logs")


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
            checker = Checker(server)
            ask(server, f"create database hive.logs location '{server.folder.name}/logs.db'")
            ask(server, "create external table hive.logs.t (n int, s string) partitioned by (day string) "
                f"row format delimited fields terminated by ',' location '{folder}'")
            checker.want("found by msck repair", "msck repair table hive.logs.t", "")
            checker.want("read", "select sum(n), count(*) from hive.logs.t", "45,10")
            more = " ".join(f"partition (day='{i:05}')" for i in range(10, partitions))
            checker.want("added", f"alter table hive.logs.t add {more}", "")
            with Server(winnow, "--metastore", metastore.uri) as other:
                first = Checker(other)
                first.want("one of them read by another server", "select n from hive.logs.t where day = '00007'", "7")
                first.want("all listed", 'select count(*) from hive.logs."t$partitions"', str(partitions))
                first.want("listed again", 'select count(*) from hive.logs."t$partitions"', str(partitions))
                checker.failed += first.failed
            filters(checker)
            alters(checker, version, folder)
            outlives(checker, "hive.logs.t", metastore.restart)
            checker.want("inserted", "insert into hive.logs.t partition (day='99999') values (1, 'y')", "")
            checker.want("read", "select s from hive.logs.t where day = '99999'", "y")
            checker.want("dropped", "drop table hive.logs.t", "")
            return checker.failed
    finally:
        metastore.stop()


def main() -> int:
    if len(sys.argv) not in (2, 3, 4):
        print(__doc__)
        return 2
    counts = [int(count) for count in sys.argv[2:]] or [1000]
    partitions = {"4": counts[0], "3": counts[-1], "2": counts[-1]}
    failed = sum(check(sys.argv[1], version, count) for version, count in partitions.items())
    print("all right" if failed == 0 else f"{failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
