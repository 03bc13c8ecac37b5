#!/usr/bin/env python3
"""Checks that three nodes, which know each other by one DNS name, form a cluster again after faults.

usage: cluster_recovery.py WINNOW [TIMES [SECONDS OF THE NETWORK PARTITION]]

The faults: the coordinator, a worker or all nodes are killed, the coordinator moves to another address, and the network is partitioned.
Within 10 seconds after each, a query must use all workers. The hosts are network namespaces with a DNS server of their own.
"""

import json
import os
import random
import socket
import struct
import subprocess
import sys
import tempfile
import threading
import time
from pathlib import Path

from support.hosts import Hosts, ip_of, isolate, run

WITHIN = 10.0
NAME = "nodes.cluster.test"
HOSTS = {"c": 1, "w1": 2, "w2": 3}  # name and last byte of the address
PORTS = ["--gossip", "0.0.0.0", "--rpc", "0.0.0.0", "--http", "0.0.0.0", "--flight", "0.0.0.0"]
SETTINGS = ["--set", "winnow.cache=false", "--set", "winnow.split.bytes=20"]  # a task a file
SAY_NODE = "select distinct w from (select transform(n) using 'sh -c \"cat >/dev/null; sleep 0.1; echo $NODE\"' as (w string) from t) x"


class Names:
    """A DNS server for one name, which has the addresses of all hosts."""

    def __init__(self) -> None:
        self.last = dict(HOSTS)
        self.socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.socket.bind((ip_of(254), 53))
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self) -> None:
        while True:
            query, client = self.socket.recvfrom(512)
            end = query.index(0, 12) + 5  # the name, its end, type and class
            name = NAME.encode().split(b".")
            known = query[12 : end - 4] == b"".join(bytes([len(x)]) + x for x in name) + b"\0"
            wanted = [ip_of(n) for n in self.last.values()] if known and query[end - 4 : end - 2] == b"\0\1" else []
            answers = b"".join(b"\xc0\x0c\0\1\0\1\0\0\0\0\0\4" + socket.inet_aton(a) for a in wanted)
            head = query[:2] + struct.pack(">HHHHH", 0x8180 if known else 0x8183, 1, len(wanted), 0, 0)
            self.socket.sendto(head + query[12:end] + answers, client)


class Cluster(Hosts):
    """The hosts and what runs on them."""

    def __init__(self, winnow: str, folder: Path) -> None:
        super().__init__(HOSTS)
        self.winnow, self.folder = winnow, folder
        self.nodes: dict[str, subprocess.Popen[bytes]] = {}
        self.names = Names()
        (folder / "resolv.conf").write_text(f"nameserver {ip_of(254)}\noptions timeout:1\n")
        run("mount", "--bind", str(folder / "resolv.conf"), "/etc/resolv.conf")

    def start(self, name: str) -> None:
        """Starts a node as a supervisor does: again if it ends."""
        role = "coordinator" if name == "c" else "worker"
        command = [*self.at(name), self.winnow, "serve", "--role", role, "--name", name]
        command += ["--join", NAME, "--warehouse", str(self.folder / "wh"), "--slots", "1", "--allow-transform", *PORTS]
        with (self.folder / f"{name}.log").open("ab") as log:
            self.nodes[name] = subprocess.Popen(command, stdout=log, stderr=log, env={**os.environ, "NODE": name})

    def supervise(self) -> None:
        for name, node in self.nodes.items():
            if node.poll() is not None:
                self.start(name)

    def kill(self, *names: str) -> None:
        for name in names:
            self.nodes[name].kill()
            self.nodes[name].wait()

    def cut(self, name: str, *, whole: bool) -> None:
        """Takes a host off the bridge, or back: what it sends vanishes."""
        run("ip", "link", "set", "v-" + name, *(["master", "br0"] if whole else ["nomaster"]))

    def workers(self) -> set[str]:
        """The workers that the coordinator would give tasks."""
        url = f"{ip_of(self.names.last['c'])}:8080"
        asked = subprocess.run([self.winnow, "nodes", "--http", url], capture_output=True, text=True, check=False)
        rows = [line.split() for line in asked.stdout.splitlines()[1:]]
        return {r[0] for r in rows if r[1] == "worker" and r[-1] == "alive"}

    def ask(self, sql: str) -> list[str]:
        server = f"{ip_of(self.names.last['c'])}:32010"
        command = [self.winnow, "sql", "-q", "--server", server, "--format", "csv", "--no-header", *SETTINGS, "-e", sql]
        asked = subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)
        return sorted(asked.stdout.split()) if asked.returncode == 0 else [asked.stderr]

    def stop(self) -> None:
        self.kill(*self.nodes)
        super().stop()


def whole(cluster: Cluster, start: float, *, may_lag: bool = False) -> tuple[float, list[str]]:
    """Waits until the coordinator has its workers, then runs a query. Returns the seconds since start and the nodes that the query used.

    After a network partition, an open TCP connection can be in its retransmission backoff for a few seconds, and meanwhile the other worker takes
    all tasks. The same happens if a killed worker is still listed before its successor listens. Only in these cases is the query repeated: if it
    used one worker, but not if it failed.
    """
    while cluster.workers() != {"w1", "w2"} and time.time() < start + 3 * WITHIN:
        cluster.supervise()
        time.sleep(0.1)
    used = cluster.ask(SAY_NODE)
    while may_lag and used in (["w1"], ["w2"]) and time.time() < start + WITHIN:
        used = cluster.ask(SAY_NODE)
    return time.time() - start, used


def break_it(cluster: Cluster, fault: str, seconds: float) -> None:
    """Carries out a fault and mends it."""
    if fault == "the network cut":
        name = random.choice(["c", "w1"])
        cluster.cut(name, whole=False)
        time.sleep(seconds)
        cluster.cut(name, whole=True)
        return
    victims = {"the coordinator killed": ["c"], "a worker killed": ["w1"], "all killed": ["c", "w1", "w2"], "the coordinator moved": ["c"]}[fault]
    cluster.kill(*victims)
    time.sleep(random.choice([0, 1, 4]))
    if fault == "the coordinator moved":
        cluster.names.last["c"] = 10 + (cluster.names.last["c"] + 1) % 10
        cluster.move("c", cluster.names.last["c"])
    for name in victims:
        cluster.start(name)


def main() -> int:
    if len(sys.argv) < 2 or not os.access(sys.argv[1], os.X_OK):
        sys.exit("usage: cluster_recovery.py WINNOW [TIMES [SECONDS OF THE CUT]]")
    isolate()
    times = int(sys.argv[2]) if len(sys.argv) > 2 else 2
    seconds = float(sys.argv[3]) if len(sys.argv) > 3 else 12
    failed = 0
    with tempfile.TemporaryDirectory() as text:
        folder = Path(text)
        (folder / "t").mkdir()
        for f in range(8):
            (folder / "t" / str(f)).write_text(f"{f}\n" * 10)
        create = f"create external table t (n int) location '{folder / 't'}'"
        subprocess.run([sys.argv[1], "sql", "-q", "--warehouse", str(folder / "wh"), "-e", create], check=True)
        cluster = Cluster(os.path.abspath(sys.argv[1]), folder)
        try:
            start = time.time()
            for name in HOSTS:
                cluster.start(name)
            print(json.dumps({"fault": "none, the first start", "seconds": round(whole(cluster, start)[0], 1)}), flush=True)
            for fault in ("the coordinator killed", "a worker killed", "all killed", "the coordinator moved", "the network cut"):
                took = []
                for _ in range(times):
                    break_it(cluster, fault, seconds)
                    after, used = whole(cluster, time.time(), may_lag=fault in ("the network cut", "a worker killed"))
                    took.append(round(after, 1))
                    if after > WITHIN or used != ["w1", "w2"]:
                        failed += 1
                        print(f"broken: {fault}: {after:.1f} s, used {used}", flush=True)
                print(json.dumps({"fault": fault, "times": times, "slowest": max(took), "seconds": took}), flush=True)
        finally:
            cluster.stop()
            if failed:
                for log in folder.glob("*.log"):
                    print(f"== {log.name}\n{log.read_text()[-2000:]}")
    print(f"{failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
