"""The engines to which the tests offload queries, and a winnow process that runs statements."""

import json
import os
import re
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from support.servers import CACHE, SERVERS, client_python, script

# The script that starts a Trino: 350, which was called PrestoSQL, unless $WINNOW_TRINO_VERSION is 476.
TRINO = {"350": SERVERS / "presto.sh", "476": SERVERS / "trino_server.sh"}[os.environ.get("WINNOW_TRINO_VERSION", "350")]


class Engine:
    """An engine that runs on this machine."""

    name = ""
    server: Path  # the script that starts and stops it
    address: str  # HOST:PORT

    def options(self) -> list[str]:
        """Returns the options with which winnow offloads queries."""
        raise NotImplementedError

    def run(self, statements: str) -> None:
        """Runs statements of the engine's own SQL, with semicolons between them."""
        raise NotImplementedError

    def define(self, winnow: str, warehouse: str, *tables: str) -> None:
        """Makes tables there that read the files of winnow's."""
        databases = {t.partition(".")[0] for t in tables if "." in t} | {"default"}
        ddl = [subprocess.run([winnow, "export", "ddl", "--for", self.name, "--warehouse", warehouse, t], check=True, stdout=subprocess.PIPE, text=True).stdout
               for t in tables]
        self.run("".join(f"create schema if not exists {d};\n" for d in sorted(databases)) + "".join(f"drop table if exists {t};\n" for t in tables) +
                 "".join(ddl))


class Trino(Engine):
    """Trino, of the version that $WINNOW_TRINO_VERSION names."""

    name, server = "trino", TRINO

    def __init__(self) -> None:
        found = re.search(r"http://(\S+)", script(TRINO, "start"))
        assert found
        self.address = found[1]

    def options(self) -> list[str]:
        return ["--engine", "trino", "--trino", f"http://tester@{self.address}/hive"]

    def run(self, statements: str) -> None:
        script(TRINO, "sql", statements)

    def process(self) -> int:
        """Returns the ID of its process."""
        kind = "presto" if TRINO.name == "presto.sh" else "trino"
        return int((CACHE / "run" / f"{kind}-{os.environ['WINNOW_REAL_NAME']}" / "pid").read_text())


# Runs the statements of standard input, a JSON array, at the address in the first argument.
CLIENT = """
import json, sys
from pyhive import hive

host, port = sys.argv[1].split(":")
cursor = hive.connect(host, int(port), username="tester").cursor()
for sql in json.load(sys.stdin):
    cursor.execute(sql)
"""


class Hive(Engine):
    """Hive 4.0.1 with Tez."""

    name, server = "hive", SERVERS / "hive_server.sh"
    settings = ""  # of winnow's sessions

    def __init__(self) -> None:
        self.python = client_python()
        found = re.search(r"hive2://([^/]+)", script(self.server, "start"))
        assert found
        self.address = found[1]

    def options(self) -> list[str]:
        return ["--engine", self.name, f"--{self.name}", f"hive2://tester@{self.address}/default?{self.settings}"]

    def run(self, statements: str) -> None:
        each = [s for s in statements.split(";\n") if s.strip()]
        subprocess.run([self.python, "-c", CLIENT, self.address], input=json.dumps(each), check=True, text=True)


class Spark(Hive):
    """Spark 3.5 with its HiveServer2."""

    name, server = "spark", SERVERS / "hive_clients.sh"
    # The few rows of a test are read long before Spark has compiled code for them.
    settings = "spark.sql.codegen.wholeStage=false;spark.sql.codegen.factoryMode=NO_CODEGEN;spark.sql.shuffle.partitions=1"


ENGINES: dict[str, type[Engine]] = {"trino": Trino, "spark": Spark, "hive": Hive}


@contextmanager
def start(name: str) -> Iterator[Engine]:
    """Starts an engine, or takes the one that $WINNOW_REAL_NAME names and that runs already."""
    running = "WINNOW_REAL_NAME" in os.environ
    if not running:
        os.environ["WINNOW_REAL_NAME"] = f"offload-{os.getpid()}"
    try:
        yield ENGINES[name]()
    finally:
        if not running:
            script(ENGINES[name].server, "stop")
            del os.environ["WINNOW_REAL_NAME"]


def refused(error: str) -> bool:
    """Reports whether an error says that winnow has not sent a query."""
    return error.startswith("UNSUPPORTED") and "could not run" not in error


class Winnow:
    """A process of winnow that answers statements."""

    def __init__(self, winnow: str, warehouse: str, *options: str) -> None:
        command = [winnow, "sql", "--stdio-json", "--warehouse", warehouse, *options]
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True, env={**os.environ, "TZ": "UTC"})

    def ask(self, sql: str) -> tuple[str, list[str], list[list[str | None]]]:
        """Returns the error or "", the types of the columns, and the rows."""
        assert self.process.stdin and self.process.stdout
        self.process.stdin.write(json.dumps({"sql": sql}) + "\n")
        self.process.stdin.flush()
        answer = json.loads(self.process.stdout.readline())
        return answer.get("error", ""), answer.get("types", []), answer.get("rows", [])

    def rows(self, sql: str) -> list[list[str | None]]:
        """Returns the rows of a statement that must not fail."""
        error, _, rows = self.ask(sql)
        if error:
            raise RuntimeError(f"{sql}: {error}")
        return rows

    def close(self) -> None:
        self.process.communicate()
