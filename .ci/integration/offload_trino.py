#!/usr/bin/env python3
"""Offloads queries to a real Trino, with faults. Each returns the same rows as winnow, or fails with one error.

usage: offload_trino.py WINNOW

$WINNOW_TRINO_VERSION is 350 (PrestoSQL, the default; needs micromamba) or 476 (needs Java 25). Both need Maven.
$WINNOW_REAL_NAME names a server that is already running. The last case kills the server.
"""

import http.client
import json
import os
import signal
import subprocess
import sys
import tempfile
import threading
import urllib.request
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import ClassVar

from support import engines
from support.serving import wait_until

ROWS = 200_000


class Loser(BaseHTTPRequestHandler):
    """Passes requests on to an engine, and loses the answer to one request for rows."""

    engine = ""
    lost = ""  # the address whose answer is lost; "": the next one with rows
    seen: ClassVar[list[str]] = []

    def log_message(self, *_: object) -> None:
        """Says nothing."""

    def pass_on(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        upstream = http.client.HTTPConnection(Loser.engine, timeout=60)
        upstream.request(self.command, self.path, body, {k: v for k, v in self.headers.items() if k != "Accept-Encoding"})
        answer = upstream.getresponse()
        text = answer.read()
        Loser.seen.append(f"{self.command} {self.path}")
        if self.command == "GET" and Loser.lost in ("", self.path) and b'"data":[[' in text:
            Loser.lost = self.path
            self.close_connection = True
            return
        self.send_response(answer.status)
        self.send_header("Content-Type", answer.getheader("Content-Type", ""))
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    do_GET = do_POST = do_DELETE = pass_on


class Checker:
    def __init__(self, winnow: str, folder: str, trino: engines.Trino) -> None:
        self.winnow, self.folder, self.trino, self.failed = winnow, folder, trino, 0
        self.engine, self.env = trino.address, {**os.environ, "TZ": "UTC", "USER": "tester"}

    def start(self, sql: str, *options: str, engine: str = "") -> subprocess.Popen[str]:
        command = [self.winnow, "sql", "--warehouse", self.folder + "/warehouse", "--trino", f"http://{engine or self.engine}/hive", "--engine", "trino",
                   "--format", "csv", "--no-header", "-e", sql, *options]
        return subprocess.Popen(command, env=self.env, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)

    def ask(self, sql: str, *options: str, engine: str = "") -> tuple[int, str, str]:
        """Returns the exit code, the rows, and what else was said."""
        process = self.start(sql, *options, engine=engine)
        rows, said = process.communicate(timeout=300)
        return process.returncode, rows, said

    def want(self, what: str, right: bool, got: object) -> None:
        self.failed += not right
        print(f"{'right ' if right else 'FAILED'}  {what}" + ("" if right else f": {str(got)[:1000]}"), flush=True)

    def refused(self, what: str, sql: str, *words: str, code: int = 1, options: tuple[str, ...] = (), engine: str = "") -> None:
        """The statement ends with one error, and has no rows."""
        got = self.ask(sql, *options, engine=engine)
        self.want(what, got[0] == code and got[1] == "" and got[2].count("winnow: ") == 1 and all(w in got[2] for w in words), got)

    def states(self) -> dict[str, str]:
        """Returns the states of the engine's statements."""
        request = urllib.request.Request(f"http://{self.engine}/v1/query", headers={"X-Presto-User": "tester", "X-Trino-User": "tester"})
        with urllib.request.urlopen(request, timeout=30) as answer:
            return {q["queryId"]: q["state"] + " " + q.get("errorCode", {}).get("name", "") for q in json.load(answer)}


def prepare(p: Checker) -> None:
    for year in (2023, 2024):
        os.makedirs(f"{p.folder}/days/year={year}")
        Path(f"{p.folder}/days/year={year}/a").write_text("".join(f"{i}\x01{'NULL' if i % 5 else chr(92) + 'N'}\x01{i}.25\n" for i in range(year - 2000)))
    os.makedirs(f"{p.folder}/many")
    Path(f"{p.folder}/many/a").write_text("".join(f"{i}\x01{'x' * 40}{i % 997}\n" for i in range(ROWS)))
    code, _, said = p.ask(
        f"create external table days (n int, s string, x decimal(8,2)) partitioned by (year int) location '{p.folder}/days'; msck repair table days; "
        f"create external table many (n int, s string) location '{p.folder}/many'; create table only_here (n int); "
        f"create external table other (n int, s string) location '{p.folder}/many'")
    assert code == 0, said
    p.trino.define(p.winnow, p.folder + "/warehouse", "days", "many")
    p.trino.run("drop table if exists default.other;\n"
                 f"create table default.other (n bigint, s varchar) with (format = 'TEXTFILE', external_location = 'file://{p.folder}/many')")


def answers(p: Checker) -> None:
    """The engine's rows are winnow's."""
    for sql in (
        "select * from days order by year, n",
        "select year, count(*), sum(x), min(s), avg(n) from days group by year order by year",
        "select a.n, b.s from days a join many b on a.n = b.n where a.year = 2024 order by 1, 2 limit 7",
        "select array(n, null), named_struct('b', s, 'c', x), date '2024-02-29', timestamp '2024-02-29 01:02:03.5', true, 1.5D from days where n = 3 order by x",
        "select count(*), count(distinct s), max(n) from many",
    ):
        there, here = p.ask(sql), p.ask(sql, "--engine", "local")
        p.want(sql, there[0] == here[0] == 0 and there[1] == here[1] != "" and " from trino as 2" in there[2] and "trino" not in here[2], (there, here))
    code, rows, said = p.ask(f"create external table sheet (n int, s string) stored by 'xlsx' location '{p.folder}/a.xlsx'; "
                             "insert into sheet select n, s from days where n < 3; create table copy as select year, count(*) c from days group by year; "
                             "set winnow.engine=local; select count(*) from sheet; select * from copy order by year; select count(engine_id) from sys.queries where engine = 'trino'")
    p.want("INSERT into a spreadsheet and CREATE TABLE AS take the engine's rows", code == 0 and rows == "6\n2023,23\n2024,24\n2\n", (rows, said))
    code, rows, said = p.ask("explain select n from days where year = 2024; set winnow.engine=auto; explain select n from days; set winnow.engine.auto.bytes=1; explain select n from days")
    p.want("EXPLAIN says where and why", code == 0 and [line.split(":")[0] for line in rows.splitlines() if "runs in" in line] ==
           ["runs in trino", '"runs in winnow', '"runs in trino'] and "SELECT n FROM" in rows, rows)


def refusals(p: Checker) -> None:
    """What the engine cannot answer as winnow is refused before it is sent."""
    p.refused("a table that is not there", "select * from only_here", "NOT_FOUND", "winnow export ddl --for trino default.only_here")
    p.refused("a table that is different", "select * from other", "CONFLICT", "n bigint", "n integer in winnow")
    os.makedirs(f"{p.folder}/days/year=2025")
    p.refused("a partition that the engine does not know", "alter table days add partition (year=2025); select count(*) from days", "CONFLICT", "year=2025", "sync_partition_metadata")
    p.trino.run("CALL system.sync_partition_metadata('default', 'days', 'FULL')")
    p.refused("a file", f"select * from '{p.folder}/many/a'", "UNSUPPORTED", "exists only in winnow")
    p.refused("a table of winnow's own", "select * from sys.nodes, many", "UNSUPPORTED", "sys.nodes")
    p.refused("an error of the engine", "select array[1][n] from days where n > 2", options=("--set", "winnow.dialect=athena"))


def faults(p: Checker) -> None:
    """An engine that fails gives one error and never a part of the rows as the whole."""
    slow = "select count(*) from many a, many b where a.n + b.n > 7"
    p.refused("the time is up", slow, "TIMEOUT", code=124, options=("--timeout", "5s"))
    process = p.start(slow)
    wait_until(lambda: "RUNNING " in p.states().values())
    process.send_signal(signal.SIGINT)
    process.communicate(timeout=60)
    wait_until(lambda: "RUNNING " not in p.states().values())
    states = list(p.states().values())
    p.want("a cancelled query ends in the engine", process.returncode == 130 and "FAILED USER_CANCELED" in states and "RUNNING " not in states, states)

    Loser.engine = p.engine
    proxy = ThreadingHTTPServer(("127.0.0.1", 0), Loser)
    threading.Thread(target=proxy.serve_forever, daemon=True).start()
    address = f"127.0.0.1:{proxy.server_address[1]}"
    code, rows, said = p.ask("select * from many", "--engine", "trino", engine=address)
    asked = sum(s == f"GET {Loser.lost}" for s in Loser.seen)
    p.want("an answer is lost, and not asked for again", code == 3 and "UNAVAILABLE" in said and asked == 1, (code, len(rows.splitlines()), said, Loser.lost, asked))
    proxy.shutdown()
    p.refused("the engine is away", "select * from many", "UNAVAILABLE", code=3, engine="127.0.0.1:9")

    process = p.start("select a.n, a.s, b.s from many a, days b")
    assert process.stdout and process.stderr
    process.stdout.readline()
    os.kill(p.trino.process(), signal.SIGKILL)
    _, said = process.communicate(timeout=300)
    p.want("the engine is killed in the middle of the rows", process.returncode == 3 and said.count("winnow: ") == 1 and "UNAVAILABLE" in said, (process.returncode, said))


def main() -> int:
    with tempfile.TemporaryDirectory(prefix="winnow-offload-") as folder, engines.start("trino") as trino:
        assert isinstance(trino, engines.Trino)
        p = Checker(str(Path(sys.argv[1]).resolve()), folder, trino)
        prepare(p)
        answers(p)
        refusals(p)
        faults(p)
        return min(p.failed, 1)


if __name__ == "__main__":
    sys.exit(main())
