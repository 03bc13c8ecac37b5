#!/usr/bin/env python3
"""Queries and searches nginx's log while logrotate rotates it, in four modes.

None may fail, return a request twice, or miss one that was logged before it began and is on disk after it has ended.
"""

import argparse
import gzip
import random
import re
import socket
import subprocess
import sys
import tempfile
import threading
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from support.serving import daemon, free_port, wait_until

REOPEN = "postrotate\nkill -USR1 $(cat {folder}/nginx.pid)\nendscript"
MODES = {
    "create+compress": f"create\ncompress\n{REOPEN}",
    "copytruncate": "copytruncate",
    "copytruncate+compress": "copytruncate\ncompress",
    "dateext+delaycompress": f"create\ndateext\ndateformat -%Y%m%d%H%M%S\ncompress\ndelaycompress\n{REOPEN}",
}
NGINX = """daemon off; master_process off; pid nginx.pid;
events {{}}
http {{
  client_body_temp_path temp; proxy_temp_path temp; fastcgi_temp_path temp; uwsgi_temp_path temp; scgi_temp_path temp;
  access_log logs/access.log;
  keepalive_requests 1000000000; keepalive_time 24h;
  server {{ listen 127.0.0.1:{port}; return 204; }}
}}
"""
# The client of "paused" stops reading for a whole rotation.
COMMANDS = {
    "rows": ["sql", "-e", "select path from 'logs'"],
    "grep": ["grep", "GET", "logs"],
    "aggregate": ["sql", "-e", "select concat_ws(' ', collect_list(path)) from 'logs'"],
    "numbered": ["grep", "-n", "GET", "logs"],
    "stored": ["sql", "-e", "select path from access"],
    "context": ["grep", "-C1", "GET", "logs"],
    "two scans": ["sql", "-e", "select path from 'logs' where status in (select status from 'logs')"],
    "paused": ["sql", "-e", "select * from access"],
}
BURST = 100
RETURNED, LOGGED = re.compile(rb"/event/(\d+)/"), re.compile(rb"/event/(\d+)/.*\n")


class Site:
    """The traffic and the rotations of one nginx."""

    def __init__(self, winnow: Path, folder: Path, mode: str) -> None:
        self.winnow, self.folder, self.mode, self.port = winnow, folder, mode, free_port()
        self.logged = self.rotations = 0
        self.rotating, self.ended = threading.Lock(), threading.Event()
        (folder / "logs").mkdir(0o755)
        (folder / "nginx.conf").write_text(NGINX.format(port=self.port))
        rules = MODES[mode].format(folder=folder)
        (folder / "logrotate.conf").write_text(f"{folder}/logs/access.log {{\nrotate 5\nnotifempty\n{rules}\n}}\n")
        (folder / "logrotate.conf").chmod(0o644)

    def send(self) -> None:
        with socket.create_connection(("127.0.0.1", self.port)) as connection, connection.makefile("rb") as responses:
            sent = 0
            while not self.ended.wait(0.015):
                for n in range(sent, sent + BURST):
                    agent = random.randbytes(100).hex()  # takes gzip some time
                    connection.sendall(f"GET /event/{n}/ HTTP/1.1\r\nHost: a\r\nUser-Agent: {agent}\r\n\r\n".encode())
                for _ in range(BURST):
                    while responses.readline().strip():
                        pass
                sent += BURST
                self.logged = sent - 1  # nginx logs after it has responded

    def rotate(self) -> None:
        least = 1.05 if "dateext" in self.mode else 0.05  # a name must not repeat
        while not self.ended.wait(least + random.random() / 5):
            with self.rotating:
                run = subprocess.run(["logrotate", "-f", "-s", "state", "logrotate.conf"], cwd=self.folder, capture_output=True, check=False)
            if run.returncode:
                raise RuntimeError(run.stderr.decode())
            self.rotations += 1

    def on_disk(self) -> set[int]:
        with self.rotating:
            files = [(path.suffix, path.read_bytes()) for path in (self.folder / "logs").iterdir()]
        texts = (gzip.decompress(data) if suffix == ".gz" else data for suffix, data in files)
        return {int(n) for text in texts for n in LOGGED.findall(text)}

    def command(self, verb: str, *arguments: str) -> list[str]:
        return [str(self.winnow), verb, "--warehouse", "warehouse", "--cache-dir", "cache", *arguments]

    def ask(self, name: str) -> tuple[str, str]:
        """Runs one of COMMANDS, and returns its outcome and the details."""
        before, rotations = self.logged, self.rotations
        with subprocess.Popen(self.command(*COMMANDS[name]), cwd=self.folder, stdout=subprocess.PIPE, stderr=subprocess.PIPE) as process:
            if name == "paused":
                wait_until(lambda: self.rotations > rotations + 1, 1)
            out, errors = process.communicate()
        if process.returncode:
            return "failed", errors.decode()[-400:]
        got = Counter(int(n) for n in RETURNED.findall(out))
        if twice := [n for n, times in got.items() if times > 1]:
            return "twice", f"{len(twice)} requests from {min(twice)} on"
        if missed := [n for n in self.on_disk() if n < before and n not in got]:
            return "missed", f"{len(missed)} requests from {min(missed)} on; {errors.decode()[-400:]}"
        return "right", ""

    def check(self, count: int) -> bool:
        outcomes: Counter[str] = Counter()
        nginx = ["nginx", "-p", str(self.folder), "-c", "nginx.conf", "-e", "error.log"]
        with daemon(nginx, self.port), ThreadPoolExecutor() as pool:
            tasks = [pool.submit(self.send)]
            try:
                wait_until(lambda: self.logged)
                create = f"create external table access like file '{self.folder}/logs'"
                subprocess.run(self.command("sql", "-e", create), cwd=self.folder, check=True, capture_output=True)
                tasks.append(pool.submit(self.rotate))
                for i in range(count):
                    name = list(COMMANDS)[i % len(COMMANDS)]
                    outcome, details = self.ask(name)
                    outcomes[outcome] += 1
                    if outcome != "right":
                        print(f"{self.mode}, {name}: {outcome}: {details}", flush=True)
            finally:
                self.ended.set()
            for task in tasks:
                task.result()
        print(f"{self.mode}: {dict(outcomes)} beside {self.rotations} rotations and {self.logged} requests", flush=True)
        return outcomes["right"] == count


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("winnow", type=Path)
    parser.add_argument("--count", type=int, default=96, help="queries and searches in all modes together")
    arguments = parser.parse_args()
    passed = True
    for mode in MODES:
        with tempfile.TemporaryDirectory(prefix="winnow-test-") as folder:
            passed &= Site(arguments.winnow.resolve(), Path(folder), mode).check(arguments.count // len(MODES))
    return 0 if passed else 1


if __name__ == "__main__":
    sys.exit(main())
