"""Starts winnow and other servers on loopback, and waits for conditions."""

import json
import os
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Self


def wait_until(condition: Callable[[], object], seconds: float = 60) -> bool:
    """Polls a condition, and reports whether it became true in time."""
    end = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > end:
            return False
        time.sleep(0.05)
    return True


def free_port() -> int:
    with socket.socket() as s:
        s.bind(("127.0.0.1", 0))
        return int(s.getsockname()[1])


def listens(port: int) -> bool:
    try:
        socket.create_connection(("127.0.0.1", port), 1).close()
        return True
    except OSError:
        return False


@contextmanager
def daemon(command: list[str], port: int) -> Iterator[None]:
    """Runs a server that stays in the foreground, and waits until it listens at port."""
    with subprocess.Popen(command) as process:
        try:
            wait_until(lambda: listens(port) or process.poll() is not None)
            if not listens(port):
                sys.exit(f"{command[0]} did not start")
            yield
        finally:
            process.kill()


@contextmanager
def web_ui(winnow: str, *arguments: str) -> Iterator[str]:
    """Runs winnow ui with an empty warehouse, and gives its address."""
    with tempfile.TemporaryDirectory(prefix="winnow-test-") as warehouse:
        command = [winnow, "ui", "--warehouse", warehouse, "--http", "127.0.0.1:0", *arguments]
        with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True, env={**os.environ, "TZ": "UTC"}) as process:
            try:
                address = process.stdout.readline().strip() if process.stdout else ""
                if not address:
                    sys.exit(f"did not start: {' '.join(command)}")
                yield address
            finally:
                process.kill()


class Server:
    """A winnow server at free ports, with an empty warehouse."""

    def __init__(self, winnow: str, *flags: str) -> None:
        self.winnow, self.flags = os.path.abspath(winnow), flags
        self.folder = tempfile.TemporaryDirectory(prefix="winnow-test-")
        self.flight = self.http = "127.0.0.1:0"
        self.start()

    def start(self) -> None:
        """Starts the server, at the addresses that it had before, if it had any."""
        ready = Path(self.folder.name, "ready.json")
        ready.unlink(missing_ok=True)
        ports = ["--flight", self.flight, "--http", self.http, "--gossip", "127.0.0.1:0", "--rpc", "127.0.0.1:0"]
        command = [self.winnow, "serve", "--warehouse", self.folder.name + "/warehouse", "--ready-file", str(ready), *ports, *self.flags]
        self.log = Path(self.folder.name, "log")
        with self.log.open("a") as log:
            self.process = subprocess.Popen(command, stdout=log, stderr=log, env={**os.environ, "TZ": "UTC"})
        wait_until(lambda: ready.exists() or self.process.poll() is not None)
        if not ready.exists():
            self.process.kill()
            sys.exit("winnow did not start: " + self.log.read_text()[-500:])
        addresses = json.loads(ready.read_text())
        self.flight = str(addresses["flight"])
        self.http = str(addresses["http"])
        self.hive = str(addresses.get("hive", ""))  # none without --hive-port
        self.gossip, self.rpc = str(addresses["gossip"]), str(addresses["rpc"])

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()
        self.folder.cleanup()

    def stop(self) -> None:
        self.process.terminate()
        try:
            self.process.wait(20)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()
