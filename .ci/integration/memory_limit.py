#!/usr/bin/env python3
"""Runs 40 statements that need more memory than a server in a 512 MiB cgroup has.

usage: memory_limit.py WINNOW [NUMBER…]

Each must return the right rows or fail with error LIMIT in time. The server must survive, and must keep answering a small query
from another client. Numbers select statements. Creating the cgroup needs root.
"""
import contextlib
import json
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Iterator
from typing import NamedTuple, NoReturn

MEMORY = 512 << 20  # bytes of the server's container
PATIENCE = 120  # seconds in which a statement has to end
ROWS = 6_000  # of table t: n from 0 on, k = n % 1000, s of 46 bytes, of which 1000 take 263 MiB in all
SMALL = ("select count(*), sum(n) from small", "100,4950")


class Case(NamedTuple):
    """A statement and its only right answer; None: it cannot have one, and LIMIT is wanted."""

    sql: str
    answer: str | None


def either(sql: str, answer: str) -> Case:
    return Case(sql, answer)


def refused(sql: str) -> Case:
    return Case(sql, None)


LINE = "row {:08d} of a table that is none too small"
LENGTH = len(LINE.format(0))
STATEMENTS = [
    # Values that grow inside a batch.
    either("select max(length(repeat(s, 1000))) from t", str(LENGTH * 1000)),
    either("select length(max(repeat(s, 1000))) from t", str(LENGTH * 1000)),
    either("select count(*) from t where repeat(s, 1000) like '%nowhere%'", "0"),
    either("select max(length(concat(repeat(s, 500), repeat(s, 500), repeat(s, 500)))) from t", str(LENGTH * 1500)),
    either("select sum(length(lpad(s, 50000, 'xy'))) from t", str(ROWS * 50000)),
    either("select max(length(replace(repeat(s, 10), 'o', repeat('o', 2000)))) from t", str((LENGTH - 5 + 10000) * 10)),
    either("select max(length(regexp_replace(repeat(s, 10), 'o', repeat('o', 2000)))) from t", str((LENGTH - 5 + 10000) * 10)),
    refused("select length(replace(repeat('a', 10000000), 'a', repeat('b', 10000000)))"),
    refused("select length(regexp_replace(repeat('a', 10000000), 'a', repeat('b', 10000000)))"),
    refused("select length(concat_ws(repeat('-', 100000000), 'a', 'b', 'c', 'd', 'e', 'f', 'g', 'h', 'i', 'j', 'k', 'l', 'm'))"),
    either("select max(size(split(repeat(s, 100), ' '))) from t", str(100 * 9 + 1)),
    either("select max(length(get_json_object(concat('{\"a\":\"', repeat(s, 500), '\"}'), '$.a'))) from t", str(LENGTH * 500)),
    either("select max(length(to_json(named_struct('a', repeat(s, 500))))) from t", str(LENGTH * 500 + 8)),
    either("select max(length(base64(cast(repeat(s, 500) as binary)))) from t", str((LENGTH * 500 + 2) // 3 * 4)),
    # Arrays that grow inside a batch.
    either("select max(size(sequence(1, 10000 + n - n))) from t", "10000"),
    either("select sum(size(transform(sequence(1, 20000 + n - n), x -> x * 2))) from t where n < 3000", str(3000 * 20000)),
    either("select count(*) from t lateral view explode(sequence(1, 300 + n - n)) e as x", str(ROWS * 300)),
    either("select max(length(big)) from (select repeat(s, 10000) big from t where n < 100) b lateral view explode(sequence(1, 10000)) e as x", str(LENGTH * 10000)),
    either("select max(pos) from t lateral view posexplode(split(repeat(s, 100), '')) e as pos, x where n < 2000", str(LENGTH * 100)),
    # Aggregates whose groups grow.
    refused("select length(group_concat(repeat(s, 1000))) from t"),
    refused("select size(collect_list(repeat(s, 1000))) from t"),
    refused("select size(collect_set(concat(repeat(s, 1000), n))) from t"),
    refused("select size(map_agg(n, repeat(s, 1000))) from t"),
    either("select sum(size(l)) from (select k, collect_list(repeat(s, 1000)) l from t group by k) g", str(ROWS)),
    either("select sum(length(l)) from (select k, group_concat(repeat(s, 1000)) l from t group by k) g", str(ROWS * LENGTH * 1000 + ROWS - 1000)),
    either("select sum(size(l)) from (select k, map_agg(n, repeat(s, 1000)) l from t group by k) g", str(ROWS)),
    either("select max(length(m)) from (select n, max(repeat(s, 1000)) m from t group by n) g", str(LENGTH * 1000)),
    either("select count(distinct repeat(s, 1000)) from t", str(ROWS)),
    # Many groups, sorts, joins, windows.
    either("select count(*) from (select n, x, count(*) c from t lateral view explode(sequence(1, 400)) e as x group by n, x) g", str(ROWS * 400)),
    either("select count(distinct n * 100 + x) from t lateral view explode(sequence(1, 400)) e as x", str((ROWS - 1) * 100 + 400)),
    either("select max(length(b)) from (select repeat(s, 1000) b from t order by b desc limit 5500) o", str(LENGTH * 1000)),
    either("select max(r) from (select row_number() over (order by repeat(s, 1000)) r from t) w", str(ROWS)),
    either("select max(length(f)) from (select first_value(repeat(s, 1000)) over (partition by 1 order by n) f from t) w", str(LENGTH * 1000)),
    either("select count(*) from (select n, repeat(s, 1000) b from t) a join (select n, repeat(s, 1000) b from t) c on a.n = c.n and a.b = c.b", str(ROWS)),
    either("select count(*) from (select distinct repeat(s, 1000) b from t) d", str(ROWS)),
    either("select count(*) from (select repeat(s, 1000) b from t union select repeat(s, 1000) b from t) u", str(ROWS)),
    either("select count(*) from (select repeat(s, 1000) b from t except select repeat(s, 1000) b from t where n > 0) u", "1"),
    # Constants, worked out before anything runs.
    refused("select length(repeat('x', 2147483647))"),
    refused("select size(sequence(1, 1000000000000))"),
    refused("select length(to_json(collect_list(repeat(s, 1000000)))) from t where n < 1000"),
]


def give_up(why: str) -> NoReturn:
    print("memory_limit.py:", why, file=sys.stderr)
    sys.exit(2)


class Container:
    """A memory cgroup, of version 2 or 1, whichever counts memory here."""

    def __init__(self, limit: int) -> None:
        name = f"winnow-memory-{os.getpid()}"
        root = pathlib.Path("/sys/fs/cgroup")
        self.two = "memory" in self._words(root / "cgroup.controllers")
        self.path = root / name if self.two else root / "memory" / name
        try:
            if self.two:
                (root / "cgroup.subtree_control").write_text("+memory")
            elif not (root / "memory" / "memory.limit_in_bytes").exists():
                give_up("this machine has no memory cgroups below /sys/fs/cgroup")
            self.path.mkdir()
            (self.path / ("memory.max" if self.two else "memory.limit_in_bytes")).write_text(str(limit))
            swap, most = ("memory.swap.max", 0) if self.two else ("memory.memsw.limit_in_bytes", limit)
            if (self.path / swap).exists():
                (self.path / swap).write_text(str(most))
        except OSError as e:
            give_up(f"no memory cgroup can be made, which needs root and a writable /sys/fs/cgroup: {e}")

    @staticmethod
    def _words(file: pathlib.Path) -> list[str]:
        return file.read_text().split() if file.exists() else []

    def enter(self, command: list[str]) -> list[str]:
        """The command that runs another one inside."""
        return ["sh", "-c", 'echo $$ > "$0" && exec "$@"', str(self.path / "cgroup.procs"), *command]

    def kills(self) -> int:
        """How many processes the kernel has ended for want of memory."""
        words = self._words(self.path / ("memory.events" if self.two else "memory.oom_control"))
        return int(words[words.index("oom_kill") + 1])

    def peak(self) -> int:
        """The most memory used, in MiB."""
        words = self._words(self.path / ("memory.peak" if self.two else "memory.max_usage_in_bytes"))
        return int(words[0]) >> 20 if words else 0

    def remove(self) -> None:
        for _ in range(50):
            with contextlib.suppress(OSError):
                self.path.rmdir()
                return
            time.sleep(0.1)


class Server:
    def __init__(self, binary: str, folder: pathlib.Path, container: Container) -> None:
        self.binary, ready = binary, folder / "ready.json"
        listen = [x for k in ("flight", "http", "gossip", "rpc") for x in ("--" + k, "127.0.0.1:0")]
        command = [binary, "serve", "--warehouse", str(folder / "wh"), "--spill-dir", str(folder / "spill"), "--ready-file", str(ready), *listen]
        self.log = folder / "log"
        ready.unlink(missing_ok=True)
        with self.log.open("w") as log:
            self.process = subprocess.Popen(container.enter(command), stderr=log, stdout=subprocess.DEVNULL)
        end = time.monotonic() + 20
        while not ready.exists():
            if self.process.poll() is not None or time.monotonic() > end:
                give_up("the server does not start: " + self.log.read_text()[-500:])
            time.sleep(0.05)
        self.at = json.loads(ready.read_text())["flight"]

    def ask(self, sql: str, patience: float = PATIENCE) -> tuple[str, str]:
        """The rows, and the error."""
        command = [self.binary, "sql", "-q", "--server", self.at, "--format", "csv", "--no-header", "-e", sql]
        try:
            done = subprocess.run(command, capture_output=True, text=True, timeout=patience, check=False)
        except subprocess.TimeoutExpired:
            return "", f"no end in {patience:.0f} s"
        return done.stdout.strip(), done.stderr.strip() or ("" if done.returncode == 0 else f"exit {done.returncode}")

    def busy(self) -> float:
        """The seconds of processor time it has used; on a busy machine they tell more than the clock."""
        with contextlib.suppress(OSError):
            words = pathlib.Path(f"/proc/{self.process.pid}/stat").read_text().rpartition(")")[2].split()
            return (int(words[11]) + int(words[12])) / os.sysconf("SC_CLK_TCK")
        return 0

    def ended(self) -> bool:
        with contextlib.suppress(subprocess.TimeoutExpired):
            self.process.wait(0.3)
        return self.process.poll() is not None

    def stop(self) -> None:
        self.process.terminate()
        try:
            self.process.wait(5)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()


class Beside:
    """Asks the small query again and again."""

    def __init__(self, server: Server) -> None:
        self.server, self.answers, self.slowest = server, 0, 0.0
        self.wrong: list[str] = []
        self.over = threading.Event()
        self.thread = threading.Thread(target=self._run)

    def _run(self) -> None:
        while not self.over.is_set():
            began = time.monotonic()
            rows, error = self.server.ask(SMALL[0], 30)
            self.slowest = max(self.slowest, time.monotonic() - began)
            if rows == SMALL[1]:
                self.answers += 1
            else:
                self.wrong.append(error or rows)
            self.over.wait(0.1)

    @contextlib.contextmanager
    def asked(self) -> Iterator[None]:
        self.thread.start()
        try:
            yield
        finally:
            self.over.set()
            self.thread.join()


def tables(binary: str, folder: pathlib.Path) -> None:
    (folder / "spill").mkdir()
    for name, rows in (("t", ROWS), ("small", 100)):
        (folder / name).mkdir()
        with (folder / name / "rows.csv").open("w") as f:
            f.writelines(f"{n},{n % 1000},{LINE.format(n)}\n" for n in range(rows))
        sql = f"create external table {name} (n int, k int, s string) row format delimited fields terminated by ',' location '{folder / name}'"
        subprocess.run([binary, "sql", "-q", "--warehouse", str(folder / "wh"), "-e", sql], check=True)


def judge(h: Case, rows: str, error: str) -> str:
    """What is wrong with an answer; empty: nothing."""
    if "LIMIT" in error and not rows:
        return ""
    if error:
        return error[-300:]
    if h.answer is None:
        return f"gave {rows[:100]} and not LIMIT"
    return "" if rows == h.answer else f"gave {rows[:100]}, not {h.answer}"


def main() -> int:
    if len(sys.argv) < 2 or not os.access(sys.argv[1], os.X_OK):
        give_up("usage: memory_limit.py WINNOW [NUMBER…]")
    binary = os.path.abspath(sys.argv[1])
    picked = [int(n) for n in sys.argv[2:]] or range(1, len(STATEMENTS) + 1)
    folder = pathlib.Path(tempfile.mkdtemp(prefix="winnow-memory-"))
    container = Container(MEMORY)
    bad = ended = limited = 0
    server: Server | None = None
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(2))
    try:
        tables(binary, folder)
        server = Server(binary, folder, container)
        for number in picked:
            h = STATEMENTS[number - 1]
            beside, began, busy = Beside(server), time.monotonic(), server.busy()
            with beside.asked():
                rows, error = server.ask(h.sql)
                took, busy = time.monotonic() - began, server.busy() - busy
            wrong = [judge(h, rows, error)] + [f"the small query beside it: {w[-300:]}" for w in beside.wrong[:1]]
            if server.ended():
                ended += 1
                wrong.append("the server ended: " + server.log.read_text()[:300])
                server = Server(binary, folder, container)
            limited += "LIMIT" in error
            bad += any(wrong)
            print(f"{number:2} {took:5.1f} s, {busy:5.1f} s of processors, {beside.answers:3} small answers, slowest {beside.slowest:.1f} s, peak {container.peak()} MiB: "
                  f"{'LIMIT' if 'LIMIT' in error else 'rows' if not any(wrong) else 'WRONG'} | {h.sql[:90]}", flush=True)
            for w in filter(None, wrong):
                print("   wrong:", " ".join(w.split()), flush=True)
        killed = container.kills()
    finally:
        if server:
            server.stop()
        container.remove()
        shutil.rmtree(folder, ignore_errors=True)
    print(f"{len(picked)} statements, {limited} ended with LIMIT, {bad} wrong, {ended} processes ended, {killed} of them for want of memory")
    return 0 if not (bad or ended or killed) else 1


if __name__ == "__main__":
    sys.exit(main())
