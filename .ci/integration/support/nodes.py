"""Coordinators and workers as separate processes on loopback."""

import json
import signal
import subprocess
import sys
import urllib.request
from collections.abc import Sequence
from pathlib import Path

from support.serving import wait_until

Process = subprocess.Popen[bytes]
Addresses = dict[str, str]


def start(winnow: str, work: str, name: str, warehouse: str, role: str, join: str = "", slots: int = 1,
          inside: Sequence[str] = ()) -> tuple[Process, Addresses]:
    """Starts a node, and returns when it listens. Its log is WORK/NAME.log. inside is a command that runs it."""
    ready, log = Path(work, name + ".json"), Path(work, name + ".log")
    ready.unlink(missing_ok=True)
    command = [*inside, winnow, "serve", "--role", role, "--name", name, "--warehouse", warehouse, "--ready-file", str(ready), "--slots", str(slots)]
    command += [x for flag in ("--flight", "--http", "--gossip", "--rpc") for x in (flag, "127.0.0.1:0")]
    if join:
        command += ["--join", join]
    with log.open("w") as out:
        process = subprocess.Popen(command, stdout=out, stderr=out)
    wait_until(lambda: ready.exists() or process.poll() is not None)
    if not ready.exists():
        process.kill()
        sys.exit(f"{name} did not start: {log.read_text()}")
    return process, json.loads(ready.read_text())


def wait_for_worker(coordinator: Addresses, worker: str) -> None:
    """Returns when the coordinator gives tasks to the worker."""

    def known() -> bool:
        with urllib.request.urlopen(f"http://{coordinator['http']}/v1/nodes", timeout=60) as response:
            return any(n["n"] == worker and not n.get("d") and not n.get("trouble") for n in json.load(response))

    if not wait_until(known):
        sys.exit(f"the coordinator does not know {worker}")


def stop(processes: list[Process]) -> None:
    """Stops the nodes, and kills those that do not exit in time."""
    for process in processes:
        if process.poll() is None:
            process.send_signal(signal.SIGTERM)
    for process in processes:
        try:
            process.wait(timeout=40)
        except subprocess.TimeoutExpired:
            process.kill()
