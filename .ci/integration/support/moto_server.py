"""A moto server, which plays AWS, in a network of its own with everything that asks it."""

import os
import socket
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from typing import Self

from support.hosts import isolate
from support.serving import answers


def free_port() -> int:
    with socket.socket() as s:
        s.bind(("127.0.0.1", 0))
        return int(s.getsockname()[1])


class Moto:
    """All AWS services at one address, to which the environment points from then on. Nothing here can reach Amazon."""

    def __init__(self) -> None:
        isolate()
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
        self.port = free_port()
        self.url = f"http://127.0.0.1:{self.port}"
        for key in [key for key in os.environ if key.startswith("AWS_")]:
            del os.environ[key]
        os.environ.update(
            AWS_ACCESS_KEY_ID="key", AWS_SECRET_ACCESS_KEY="secret", AWS_REGION="eu-central-1", AWS_DEFAULT_REGION="eu-central-1",
            AWS_ENDPOINT_URL=self.url, AWS_EC2_METADATA_DISABLED="true", AWS_CONFIG_FILE="/dev/null", AWS_SHARED_CREDENTIALS_FILE="/dev/null",
        )
        self.folder = tempfile.TemporaryDirectory(prefix="winnow-moto-")
        log = Path(self.folder.name, "log")
        with log.open("wb") as out:
            self.process = subprocess.Popen([sys.executable, "-m", "moto.server", "-H", "127.0.0.1", "-p", str(self.port)], stdout=out, stderr=out)
        end = time.monotonic() + 60
        while not answers(self.port):
            if self.process.poll() is not None or time.monotonic() > end:
                sys.exit("moto does not serve: " + log.read_text()[-1000:])
            time.sleep(0.1)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.process.kill()
        self.process.wait()
        self.folder.cleanup()
