"""The private engine: a child process that ends when its standard input is closed."""

import json
import os
import subprocess
import tempfile
import weakref
from collections.abc import Sequence
from pathlib import Path

from adbc_driver_manager import AdbcStatusCode, OperationalError

BINARY = Path(__file__).with_name("winnow")
SECONDS_TO_END = 30


class Engine:
    """Runs as long as this object has a reference."""

    def __init__(self, flags: Sequence[str]) -> None:
        with tempfile.TemporaryFile("w+", errors="replace") as errors:
            # Its own session keeps Ctrl-C away, which is meant for a statement.
            self.process = subprocess.Popen(
                [BINARY, "serve-private", *flags],
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=errors,
                start_new_session=True,
            )
            stop = weakref.finalize(self, _stop, self.process)
            stop.atexit = False  # open connections are closed after that
            _running.add(self)
            assert self.process.stdout
            with self.process.stdout as output:
                line = output.readline()
            if not line.startswith(b"{"):
                stop()
                errors.seek(0)
                message = errors.read().strip() or f"winnow ended with the exit code {self.process.returncode}"
                raise OperationalError(message, status_code=AdbcStatusCode.IO)
        ready: dict[str, str] = json.loads(line)
        self.address, self.user, self.password = ready["address"], ready["user"], ready["password"]


def _release(process: subprocess.Popen[bytes]) -> None:
    assert process.stdin
    process.stdin.close()


def _stop(process: subprocess.Popen[bytes]) -> None:
    _release(process)
    try:
        process.wait(SECONDS_TO_END)
    except subprocess.TimeoutExpired:
        process.kill()
        process.wait()


def _release_inherited() -> None:
    """A forked process, such as a worker of multiprocessing, must not keep its parent's engines running."""
    for engine in _running:
        _release(engine.process)


_running: weakref.WeakSet[Engine] = weakref.WeakSet()
os.register_at_fork(after_in_child=_release_inherited)
