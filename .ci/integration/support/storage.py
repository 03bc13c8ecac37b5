"""Starts a store of each kind, and reads its files without winnow."""

import getpass
import http.client
import json
import os
import shlex
import shutil
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from urllib.parse import quote, urlencode, urlsplit
from xml.etree import ElementTree

from .servers import CACHE, SERVERS, script

connections = threading.local()


def request(method: str, url: str, body: bytes | None = None) -> bytes:
    """Sends a request over a connection that the thread keeps."""
    host = urlsplit(url).netloc
    connection: http.client.HTTPConnection = vars(connections).setdefault(host, http.client.HTTPConnection(host))
    target = url.partition(host)[2]
    try:
        connection.request(method, target, body)
        response = connection.getresponse()
    except ConnectionError:  # Servers close idle connections.
        connection.close()
        connection.request(method, target, body)
        response = connection.getresponse()
    content = response.read()
    if response.status == 307:
        return request(method, response.headers["Location"], body)
    if response.status not in (200, 201):
        kind = FileNotFoundError if response.status == 404 else OSError
        raise kind(f"{method} {url}: {response.status} {content[:300]!r}")
    return content


class Disk:
    """A local folder. In all stores, names are relative to root, and env is what winnow needs to reach it."""

    def __init__(self, root: Path) -> None:
        self.root = str(root)
        self.env: dict[str, str] = {}

    def names(self, folder: str) -> list[str]:
        """Returns everything below a folder. The names of folders end with a slash."""
        paths = Path(self.root, folder).rglob("*")
        return [str(path.relative_to(self.root)) + ("/" if path.is_dir() else "") for path in paths]

    def read(self, name: str) -> bytes:
        return Path(self.root, name).read_bytes()


class S3:
    def __init__(self, env: dict[str, str]) -> None:
        self.root, self.env, self.url = "s3://scratch", env, env["AWS_ENDPOINT_URL"] + "/scratch"

    def etags(self, folder: str) -> dict[str, str]:
        found, query = {}, {"list-type": "2", "prefix": folder + "/"}
        while True:
            page = ElementTree.fromstring(request("GET", f"{self.url}?{urlencode(query)}"))
            for entry in page.iterfind("{*}Contents"):
                found[entry.findtext("{*}Key", "")] = entry.findtext("{*}ETag", "").strip('"')
            if page.findtext("{*}IsTruncated") != "true":
                return found
            query["continuation-token"] = page.findtext("{*}NextContinuationToken", "")

    def names(self, folder: str) -> list[str]:
        return list(self.etags(folder))

    def read(self, name: str) -> bytes:
        return request("GET", f"{self.url}/{quote(name)}")

    def write(self, name: str, content: bytes) -> None:
        request("PUT", f"{self.url}/{quote(name)}", content)


class Hdfs:
    def __init__(self, env: dict[str, str]) -> None:
        self.root, self.env, self.url = "hdfs://" + env["WINNOW_HDFS"], env, env["WINNOW_HDFS_HTTP"] + "/webhdfs/v1"

    def names(self, folder: str) -> list[str]:
        try:
            listing = json.loads(request("GET", f"{self.url}/{quote(folder)}?op=LISTSTATUS"))
        except FileNotFoundError:
            return []
        found = []
        for entry in listing["FileStatuses"]["FileStatus"]:
            name = f"{folder}/{entry['pathSuffix']}"
            found += [name] if entry["type"] == "FILE" else [name + "/", *self.names(name)]
        return found

    def read(self, name: str) -> bytes:
        return request("GET", f"{self.url}/{quote(name)}?op=OPEN")

    def write(self, name: str, content: bytes) -> None:
        request("PUT", f"{self.url}/{quote(name)}?op=CREATE&user.name={getpass.getuser()}", content)


Store = Disk | S3 | Hdfs


@contextmanager
def server(name: str) -> Iterator[dict[str, str]]:
    """Runs an empty server of .ci/servers for this process alone, and gives its variables."""
    os.environ["WINNOW_REAL_NAME"] = str(os.getpid())
    try:
        lines = script(SERVERS / f"{name}.sh", "start").splitlines()
        yield dict(shlex.split(line)[1].split("=", 1) for line in lines)
    finally:
        script(SERVERS / f"{name}.sh", "stop")
        shutil.rmtree(CACHE / f"run/{name}-{os.getpid()}")
