"""A moto server that stands in for AWS. It shares an isolated network namespace with its clients."""

import os
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Self

from support.hosts import isolate
from support.serving import free_port, listens, wait_until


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
        wait_until(lambda: listens(self.port) or self.process.poll() is not None)
        if not listens(self.port):
            sys.exit("moto did not start: " + log.read_text()[-1000:])

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.process.kill()
        self.process.wait()
        self.folder.cleanup()
