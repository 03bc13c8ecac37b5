#!/usr/bin/env python3
"""Sets up a cluster of three hosts with TLS and two users, with the commands of docs/security.md.

usage: cluster_security.py WINNOW

Every client then authenticates with a password and with a token, and the cluster key is rotated while queries run.
The hosts are network namespaces. It needs Java 25 and Maven.
"""

import base64
import json
import os
import pty
import re
import ssl
import subprocess
import sys
import tempfile
import threading
import time
import urllib.error
import urllib.request
from pathlib import Path
from typing import NamedTuple

from support.hosts import Hosts, ip_of, isolate, run
from support.servers import SERVERS, class_path, client_python
from support.serving import wait_until

HOSTS = {"db1": 1, "db2": 2, "db3": 3}
MOST = 8  # commands that set the cluster up, without those that check a step
FOLLOWED = "the key of gossip has changed"  # what the manual says to wait for
QUERY = "select sum(n) as answer from t"
ANSWER = "120"
ADBC = """
import sys, adbc_driver_flightsql.dbapi as f
uri, ca, token, sql = sys.argv[1:]
options = {"adbc.flight.sql.authorization_header": "Bearer " + token, "adbc.flight.sql.client_option.tls_root_certs": open(ca).read()}
with f.connect(uri, db_kwargs=options, autocommit=True) as c, c.cursor() as cur:
    for _ in range(2):
        cur.execute(sql)
        print(cur.fetchone()[0])
"""


class Step(NamedTuple):
    """A command of the manual. One that checks a step has the output that the manual shows."""

    host: str
    command: str
    output: str


def commands() -> list[Step]:
    """The commands of the manual's console blocks. A prompt names the host, and the lines up to the next prompt are the output."""
    page = Path(__file__).resolve().parents[2] / "docs/security.md"
    blocks = "".join(re.findall(r"^```console\n(.*?)^```$", page.read_text(), re.MULTILINE | re.DOTALL))
    steps = [Step(*found) for found in re.findall(r"^(db\d)\$ (.*)\n((?:(?!db\d\$ ).*\n)*)", blocks, re.MULTILINE)]
    if not steps:
        sys.exit(f"{page} has no commands")
    return steps


class Cluster(Hosts):
    """Hosts with a folder each, where the commands of the manual run as they are typed."""

    def __init__(self, winnow: str, folder: Path) -> None:
        super().__init__(HOSTS)
        self.folder = folder
        self.nodes: list[subprocess.Popen[bytes]] = []
        tools = folder / "bin"
        tools.mkdir()
        (tools / "winnow").symlink_to(winnow)
        (tools / "scp").write_text(f'#!/bin/sh\nfor to; do :; done\ncp "$1" "{folder}/${{to%:}}/"\n')  # one file, to a host's folder
        (tools / "scp").chmod(0o755)
        (folder / "hosts").write_text("127.0.0.1 localhost\n" + "".join(f"{ip_of(last)} {name}\n" for name, last in HOSTS.items()))
        run("mount", "--bind", str(folder / "hosts"), "/etc/hosts")
        self.env = {**os.environ, "PATH": f"{tools}:{os.environ['PATH']}", "HOME": str(folder), "TZ": "UTC"}
        for name in HOSTS:
            (folder / name).mkdir()

    def type(self, host: str, command: str) -> str:
        """Runs a command at a terminal, and returns what it printed there. The password of ann is ann's."""
        line = [*self.at(host), "sh", "-c", f"cd {self.folder / host} && exec {command}"]
        if command.startswith("winnow serve"):
            ready = self.folder / f"{host}.ready"
            with (self.folder / f"{host}.log").open("wb") as log:
                self.nodes.append(subprocess.Popen(line, stdout=log, stderr=log, env={**self.env, "WINNOW_READY_FILE": str(ready)}))
            wait_until(lambda: ready.exists() or self.nodes[-1].poll() is not None)
            return ""
        pid, terminal = pty.fork()
        if pid == 0:
            os.execvpe(line[0], line, self.env)
        said = password = ""
        while True:
            try:
                said += os.read(terminal, 1000).decode()
            except OSError:  # the command has ended
                break
            if asked := re.search(r"(?:password for (\w+)|repeat the password): $", said):
                password = f"{asked[1]}'s" if asked[1] else password
                os.write(terminal, password.encode() + b"\n")
                said += "\n"
        if os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]):
            sys.exit(f"{command}: {said}")
        return said.replace("\r\n", "\n")

    def follow(self, step: Step) -> None:
        """Runs a command of the manual. A check is repeated for a while, because nodes take a moment to see each other."""
        end = time.monotonic() + 30
        while not ("\n" + (said := self.type(step.host, step.command))).endswith("\n" + step.output) and step.output:
            if time.monotonic() > end:
                sys.exit(f"{step.command}: the manual shows\n{step.output}but it prints\n{said}")
            time.sleep(0.5)

    def stop(self) -> None:
        for node in self.nodes:
            node.terminate()
        for node in self.nodes:
            node.wait(60)
        super().stop()


class Clients:
    """What logs in to db1, each by a password or a token."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster, self.python = cluster, client_python()
        self.ca = str(cluster.folder / "db1/db1.crt")
        self.flight = ["java", "-Xmx256m", "--add-opens=java.base/java.nio=ALL-UNNAMED", "--sun-misc-unsafe-memory-access=allow", "-cp", class_path("flight-jdbc"), str(SERVERS / "BrowseJdbc.java")]
        self.trino = ["java", "-Xmx256m", "-cp", class_path("trino-clients"), str(SERVERS / "BrowseJdbc.java")]

    def said(self, command: list[str], password: str = "") -> str:
        env = {**self.cluster.env, "BROWSE": "0", "WINNOW_USER": "ann", "WINNOW_PASSWORD": password, "WINNOW_CA": self.ca}
        if not password:
            del env["WINNOW_PASSWORD"], env["WINNOW_USER"]
        done = subprocess.run(command, env=env, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=300, check=False)
        return done.stdout

    def shell(self, password: str, sql: str = QUERY, user: str = "ann") -> str:
        command = ["winnow", "sql", "-q", "--server", "grpc+tls://db1", "--tls-ca", self.ca, "--user", user, "--format", "csv", "--no-header", "-e", sql]
        return self.said(["env", "-C", str(self.cluster.folder), *command], password)

    def page(self, password: str) -> str:
        """Asks as a browser does: without a login, then with what its user has typed."""
        trust = ssl.create_default_context(cafile=self.ca)
        secret = base64.b64encode(f"ann:{password}".encode()).decode()
        site = "https://db1:8080"
        try:
            urllib.request.urlopen(site + "/", context=trust, timeout=60)
            return "the web UI opens without a login"
        except urllib.error.HTTPError as e:
            if e.code != 401 or not e.headers["WWW-Authenticate"].startswith("Basic"):
                return f"{e.code}: a browser would not ask for the password"
        headers = {"Authorization": "Basic " + secret, "Sec-Fetch-Site": "same-origin", "Origin": site}

        def get(path: str, data: bytes | None = None) -> str:
            with urllib.request.urlopen(urllib.request.Request(site + path, data, headers), context=trust, timeout=60) as answer:
                return str(answer.read().decode())

        get("/")
        get("/ui/app.js")
        query = json.loads(get("/ui/run", json.dumps({"session": "tab", "state": {}, "sql": QUERY}).encode()))
        end = time.monotonic() + 60
        while query["state"] == "running" and time.monotonic() < end:
            query = json.loads(get(f"/ui/result/{query['id']}?wait=10000"))
        return get(f"/ui/result/{query['id']}/rows?from=0&count=10")

    def all(self, password: str, token: str) -> dict[str, str]:
        """What each client says, by its name."""
        adbc = [self.python, str(SERVERS / "flight_adbc.py"), "grpc+tls://db1:32010", QUERY]
        flight = f"jdbc:arrow-flight-sql://db1:32010/?useEncryption=true&tlsRootCerts={self.ca}"
        trino = f"jdbc:trino://db1:8080/winnow/default?SSL=true&SSLTrustStorePath={self.ca}"
        return {
            "the shell, password": self.shell(password),
            "the shell, token": self.shell(token),
            "the web UI, password": self.page(password),
            "the web UI, token": self.page(token),
            "ADBC, password": self.said(adbc, password),
            "ADBC, token": self.said([self.python, "-c", ADBC, "grpc+tls://db1:32010", self.ca, token, QUERY]),
            "JDBC of Flight, password": self.said([*self.flight, flight, "ann", QUERY], password),
            "JDBC of Flight, token": self.said([*self.flight, f"{flight}&token={token}", "", QUERY]),
            "JDBC of Trino, password": self.said([*self.trino, trino, "ann", QUERY], password),
            "JDBC of Trino, token": self.said([*self.trino, f"{trino}&accessToken={token}", "ann", QUERY]),
        }


def change_key(cluster: Cluster, clients: Clients) -> int:
    """Gives the cluster another key as the manual says, while queries run, and returns how many things were wrong."""
    answers: list[str] = []
    ended = threading.Event()

    def ask() -> None:
        while not ended.is_set():
            answers.append(clients.shell("ann's", "set winnow.cache=false; set winnow.split.bytes=1; " + QUERY).strip())

    def at_work(since: str) -> int:
        """The number of nodes that have begun a task since then."""
        return int(clients.shell("root's", f"select count(distinct node) from sys.tasks where started > timestamp '{since}'", "root"))

    asking = threading.Thread(target=ask)
    asking.start()
    files = [cluster.folder / name / "cluster.key" for name in HOSTS]
    old = files[0].read_text()
    cluster.type("db1", "winnow key new next.key")
    new = (cluster.folder / "db1/next.key").read_text()
    wrong_steps = 0
    for step, text in enumerate((old + new, new + old, new), 1):
        for file in files:
            file.write_text(text)
            time.sleep(0.5)  # nodes differ for a while
        followed = 0
        before, end = len(answers), time.monotonic() + 60
        while (followed < len(HOSTS) or len(answers) < before + 4) and time.monotonic() < end:
            time.sleep(0.2)
            followed = sum((cluster.folder / f"{host}.log").read_text().count(FOLLOWED) == step for host in HOSTS)
        if followed < len(HOSTS):
            print(f"{followed} nodes have taken the key file of step {step}")
            wrong_steps += 1
    changed, nodes, begun = time.strftime("%Y-%m-%d %H:%M:%S", time.gmtime()), 0, time.monotonic()
    while nodes < len(HOSTS) and time.monotonic() < begun + 60:  # a split goes to its owner, so a query needs many to reach all nodes
        time.sleep(1)
        nodes = at_work(changed)
    ended.set()
    asking.join()
    wrong = [a for a in answers if a != ANSWER]
    (cluster.folder / "db2/old.key").write_text(old)
    late = [*cluster.at("db2"), "env", "-C", str(cluster.folder / "db2"), "winnow", "serve", "--role", "worker", "--name", "late", "--join", "db1"]
    late += ["--gossip", "0.0.0.0:7000", "--rpc", "0.0.0.0:7001", "--http", "0.0.0.0:7002", "--cluster-key-file", "old.key"]
    refused = subprocess.run(["timeout", "120", *late], env=cluster.env, capture_output=True, text=True, check=False)
    print(f"a new key: {len(answers)} queries while it was rolled out, {len(wrong)} wrong; {nodes} nodes had tasks after it; the old key: exit {refused.returncode}")
    if wrong:
        print(wrong[0])
    return len(wrong) + wrong_steps + (nodes != len(HOSTS)) + (refused.returncode in (0, 124)) + (len(answers) < 10)


def main() -> int:
    if len(sys.argv) != 2:
        print(__doc__)
        return 2
    # The hosts cannot reach a registry, so the clients are installed first.
    class_path("flight-jdbc")
    class_path("trino-clients")
    client_python()
    isolate()
    steps = commands()
    setup = [step.command for step in steps if not step.output]
    failed = int(len(setup) > MOST)
    with tempfile.TemporaryDirectory(prefix="winnow-test-") as text:
        cluster = Cluster(os.path.abspath(sys.argv[1]), Path(text))
        try:
            begun = time.monotonic()
            for step in steps:
                cluster.follow(step)
            clients = Clients(cluster)
            alive = 0
            while alive < 3 and time.monotonic() < begun + 60:
                alive = len(clients.shell("root's", "select name from sys.nodes where state = 'alive'", "root").split())
                time.sleep(0.2)
            print(f"{len(setup)} commands, {max(map(len, setup))} characters at most: {alive} nodes after {time.monotonic() - begun:.0f} s", flush=True)
            failed += alive != 3
            rows = ", ".join(f"({n})" for n in range(16))
            for sql in ("create table t (n int)", "insert into t values " + rows, "grant select on table t to user ann"):
                said = clients.shell("root's", sql, "root")
                if said.strip():
                    print(f"{sql}: {said}")
                    failed += 1
            token = subprocess.run(["winnow", "user", "token", "ann", "--users-file", str(cluster.folder / "db1/users"), "--expires-in", "1h"],
                                   env=cluster.env, check=True, stdout=subprocess.PIPE, text=True).stdout.strip()
            for name, said in clients.all("ann's", token).items():
                right = re.search(rf"\b{ANSWER}\b", said) is not None
                failed += not right
                print(f"{name}: {'logs in' if right else 'broken: ' + said[-1500:]}", flush=True)
            failed += change_key(cluster, clients)
        finally:
            cluster.stop()
            if failed:
                for log in Path(text).glob("*.log"):
                    print(f"== {log.name}\n{log.read_text()[-2000:]}")
    print(f"{failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
