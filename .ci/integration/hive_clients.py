#!/usr/bin/env python3
"""Checks that HiveServer2 clients connect, browse and get the same results as the shell.

usage: hive_clients.py WINNOW

The clients are beeline, hive-jdbc 4.0.1 and 3.1.3, PyHive and impyla, over binary Thrift and HTTP, and the JDBC ones also over TLS.
Fetching 100,000 rows with hive-jdbc 4.0.1 must take fewer than 200 calls. It needs micromamba and Maven.
"""

import json
import os
import re
import socket
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable

from support.servers import SERVERS, client_python
from support.serving import Server

SETUP = """create database shop; use shop;
create table orders as select id, concat('it''s ', cast(id as string)) as note, cast(id * 1.5 as decimal(9,2)) as price from unnest(sequence(1, 1000)) t (id);
create table days (n int) partitioned by (day string); insert into days partition (day = '2024-01-02') values (1), (null)"""
QUERIES = [
    "select count(*) as n, sum(price) as s, min(note) as first from orders",
    "select id, note, price from orders where id between 7 and 9 order by id",
    "select n, day from days order by n",
    "show tables",
    "describe days",
    "show partitions days",
    "select cast('2024-01-02' as date) as d, cast('2024-01-02 03:04:05.678' as timestamp) as t, cast(0.1 as float) as f, 1 > 2 as b, cast(null as bigint) as nothing",
    "select o.id, d.day from orders o join days d on o.id = d.n",
    "select price % 10 as digit, count(*) as n from orders group by price % 10 order by n desc, digit limit 3",
    "select upper(note) as loud, row_number() over (order by id desc) as place from orders where id > 997 order by place",
]
MANY, MOST_CALLS = 100_000, 200

# Python's clients over HTTP.
OVER_HTTP = """
import sys
import impala.dbapi
from pyhive import hive

host, port = sys.argv[1].split(":")
for connection in (hive.connect(host, int(port), scheme="http", username="ann", password="x", auth="BASIC"),
                   impala.dbapi.connect(host, int(port), use_http_transport=True, http_path="cliservice", auth_mechanism="PLAIN", user="ann", password="x")):
    cursor = connection.cursor()
    cursor.execute("select count(*), current_user() from shop.orders")
    assert cursor.fetchall() == [(1000, "ann")]
    connection.close()
"""

Rows = list[list[str]]


def plain(value: object) -> str:
    """A value as the shell writes it: clients differ in how they show NULL, truth, numbers and times."""
    text = {None: "NULL", True: "true", False: "false"}[value] if value is None or isinstance(value, bool) else str(value)
    text = re.sub(r"(:\d\d\.\d*?)0+$", r"\1", text.strip())
    return "NULL" if text == "null" else text


def jdbc(output: str) -> list[Rows]:
    answers: list[Rows] = []
    for line in output.splitlines():
        if line.startswith("row columns:"):
            answers.append([])
        elif line.startswith("row |"):
            answers[-1].append([plain(v) for v in line[5:].split(";")])
    return answers


def beeline(output: str) -> list[Rows]:
    answers: list[Rows] = []
    rules = 0  # that have been drawn of the table under way
    for printed in output.splitlines():
        line = re.sub(r"^[. ]+> ", "", printed)  # its prompt
        if line.startswith("+-"):
            rules = rules % 3 + 1
            if rules == 1:
                answers.append([])
        elif line.startswith("|") and rules == 2:
            answers[-1].append([plain(v) for v in line.strip().strip("|").split("|")])
    return answers


def python(client: str) -> Callable[[str], list[Rows]]:
    def read(output: str) -> list[Rows]:
        answers = []
        for query in QUERIES:
            found = re.search(rf"^{client} {re.escape(query)} \| (.*)$", output, re.MULTILINE)
            answers.append([[plain(v) for v in row] for row in json.loads(found[1])] if found else [])
        return answers

    return read


def certified(winnow: str, folder: str) -> tuple[list[str], str]:
    """Makes a certificate for 127.0.0.1. Returns the server's flags and what Java's clients add to the address to trust it."""
    subprocess.run([os.path.abspath(winnow), "key", "cert", "server", "127.0.0.1"], cwd=folder, check=True, stdout=subprocess.DEVNULL)
    store = ["-keystore", "trust.p12", "-storetype", "PKCS12", "-storepass", "changeit"]
    subprocess.run(["keytool", "-importcert", "-noprompt", "-alias", "winnow", "-file", "server.crt", *store], cwd=folder, check=True, capture_output=True)
    return (["--tls-cert", f"{folder}/server.crt", "--tls-key", f"{folder}/server.key"],
            f";ssl=true;sslTrustStore={folder}/trust.p12;trustStorePassword=changeit")


class Counter:
    """Stands between a client and a server, and counts the calls: messages of Thrift behind their length, after the login."""

    def __init__(self, server: str) -> None:
        self.server, self.calls = server, 0
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.address = f"127.0.0.1:{self.listener.getsockname()[1]}"
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self) -> None:
        while True:
            client = self.listener.accept()[0]
            host, _, port = self.server.rpartition(":")
            server = socket.create_connection((host, int(port)))
            threading.Thread(target=self.forward, args=(client, server), daemon=True).start()
            threading.Thread(target=self.back, args=(server, client), daemon=True).start()

    def forward(self, client: socket.socket, server: socket.socket) -> None:
        with client.makefile("rb") as sent:
            for _ in range(2):  # the login: a step, a length and a text
                head = sent.read(5)
                server.sendall(head + sent.read(int.from_bytes(head[1:], "big")))
            while len(head := sent.read(4)) == 4:
                server.sendall(head + sent.read(int.from_bytes(head, "big")))
                self.calls += 1
        server.close()

    def back(self, server: socket.socket, client: socket.socket) -> None:
        while piece := server.recv(1 << 16):
            client.sendall(piece)


def main() -> int:
    if len(sys.argv) != 2:
        print(__doc__)
        return 2
    java = str(SERVERS / "hive_clients.sh")
    subprocess.run([java, "install"], check=True, stdout=sys.stderr)
    python_client = [client_python(), str(SERVERS / "hive_client.py")]
    failed = 0

    def run(command: list[str], url: str, queries: list[str], browse: str = "1") -> str:
        done = subprocess.run([*command, url, *queries], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=600, check=False,
                              env={**os.environ, "BROWSE": browse, "TZ": "UTC"})
        if done.returncode:
            print(f"{command}: exit {done.returncode}\n{done.stdout[-4000:]}")
        return done.stdout if done.returncode == 0 else ""

    with Server(sys.argv[1], "--hive-port", "0") as server:
        shell = [sys.argv[1], "sql", "--server", f"grpc://{server.flight}"]
        subprocess.run([*shell, "-e", SETUP], check=True)
        want = []
        for query in QUERIES:
            said = subprocess.run([*shell, "-q", "-d", "shop", "--no-header", "--format", "tsv2", "-e", query], check=True, stdout=subprocess.PIPE, text=True).stdout
            want.append([[plain(v) for v in line.split("\t")] for line in said.splitlines()])
        if not all(want):
            print(f"the shell has no rows for a query: {want}")
            return 1
        url = f"hive2://me@{server.hive}/shop"
        http = url + ";transportMode=http;httpPath=cliservice"
        clients: list[tuple[str, list[str], str, Callable[[str], list[Rows]]]] = [
            ("beeline", [java, "beeline"], url, beeline), ("beeline over HTTP", [java, "beeline"], http, beeline),
            ("hive-jdbc 4.0.1", [java, "jdbc4"], url, jdbc), ("hive-jdbc 4.0.1 over HTTP", [java, "jdbc4"], http, jdbc),
            ("hive-jdbc 3.1.3", [java, "jdbc3"], url, jdbc), ("PyHive", python_client, url, python("pyhive")), ("impyla", python_client, url, python("impyla")),
        ]
        for name, command, address, read in clients:
            begun = time.monotonic()
            got = read(run(command, address, QUERIES))[-len(QUERIES):]
            wrong = [f"{q}\n  shell:  {w}\n  client: {g}" for q, w, g in zip(QUERIES, want, got, strict=False) if w != g]
            if wrong or len(got) != len(QUERIES):
                failed += 1
                print(f"{name}: {len(got)} answers, {len(wrong)} of them wrong\n" + "\n".join(wrong))
            else:
                print(f"{name}: {len(got)} answers are the shell's, {time.monotonic() - begun:.0f} s", flush=True)
        done = subprocess.run([python_client[0], "-c", OVER_HTTP, server.hive], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=120, check=False)
        failed += done.returncode != 0
        print(f"PyHive and impyla over HTTP: {done.stdout or 'right'}")
        counter = Counter(server.hive)
        output = run([java, "jdbc4"], f"hive2://me@{counter.address}/shop", [f"with many as (select * from unnest(sequence(1, {MANY})) t (id)) select id from many"], "0")
        if f"row rows={MANY}" not in output or not 0 < counter.calls < MOST_CALLS:
            failed += 1
            print(f"{MANY} rows: {counter.calls} calls\n{output[-500:]}")
        else:
            print(f"{MANY} rows took {counter.calls} calls")
    over_tls = [("beeline", beeline, ""), ("jdbc4", jdbc, ""), ("jdbc4", jdbc, ";transportMode=http;httpPath=cliservice")]
    with tempfile.TemporaryDirectory(prefix="winnow-tls-") as folder:
        flags, trust = certified(sys.argv[1], folder)
        with Server(sys.argv[1], "--hive-port", "0", *flags) as server:
            for name, read, transport in over_tls:
                got = read(run([java, name], f"hive2://me@{server.hive}/default{trust}{transport}", ["select 1 + 1 as two, current_user()"], "0"))
                failed += got[:1] != [[["2", "me"]]]
                print(f"{name} over TLS{transport and ' and HTTP'}: {got[:1]}", flush=True)
    print(f"{failed} of {len(clients) + 2 + len(over_tls)} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
