#!/usr/bin/env python3
"""Checks that winnow, Presto, Spark and Hive read each other's tables and views through one metastore, and offloads queries on them.

usage: metastore_engines.py WINNOW [3|4]

The metastore is 3.1.3 or 4.0.1; Hive takes part only with 4.0.1. The cases are in metastore_engines.txt. It needs micromamba and Maven.
"""

import json
import os
import subprocess
import sys
import tempfile
from contextlib import ExitStack
from pathlib import Path

from support.engines import Hive, Spark, Trino, Winnow
from support.servers import SERVERS, client_python, script

# Answers each line of standard input, an engine and a statement, with an error and the rows. The arguments are the addresses of Presto, Spark and maybe Hive.
CLIENT = """
import json, os, sys
from pyhive import exc, hive, presto, trino

protocol = trino if os.environ.get("WINNOW_TRINO_VERSION") == "476" else presto
first, *others = (a.split(":") for a in sys.argv[1:])
cursors = {name: hive.connect(host, int(port), username="tester").cursor() for name, (host, port) in zip(("spark", "hive"), others)}
cursors["presto"] = protocol.connect(first[0], first[1], username="tester", schema="shop").cursor()
for line in sys.stdin:
    who, sql = json.loads(line)
    try:
        cursors[who].execute(sql)
        rows = cursors[who].fetchall() if who == "presto" or sql.startswith("select") else []
        answer = "", rows if sql.startswith("select") else []
    except exc.Error as error:
        answer = str(error)[:500], []
    print(json.dumps(answer, default=str), flush=True)
"""


def newer_client() -> str:
    """Returns the settings with which Spark asks the metastore by the client of Hive 3."""
    client = script(SERVERS / "jars.sh", "hive3-client").strip()
    python = client_python("spark")
    spark = script(Path(python), "-c", "import pyspark; print(pyspark.__path__[0])").strip()
    return ("spark.sql.hive.metastore.version 3.1.3\nspark.sql.hive.metastore.jars path\n"
            f"spark.sql.hive.metastore.jars.path file://{client}/*.jar,file://{spark}/jars/*.jar\n")


class Engines:
    """The engines on one metastore. stack stops them."""

    def __init__(self, winnow: str, folder: str, version: str, stack: ExitStack) -> None:
        os.environ.update(WINNOW_METASTORE_VERSION=version, WINNOW_REAL_NAME=f"engines-{os.getpid()}", TZ="UTC", SPARK_CONF_DIR=folder)
        for server in (SERVERS / "metastore.sh", Trino.server, Spark.server, Hive.server):
            stack.callback(script, server, "stop")
        os.environ["WINNOW_METASTORE_URI"] = uri = script(SERVERS / "metastore.sh", "start").partition("WINNOW_METASTORE_URI=")[2].split()[0]
        settings = f"spark.hadoop.hive.metastore.uris {uri}\nspark.hadoop.hive.exec.dynamic.partition.mode nonstrict\n"
        Path(folder, "spark-defaults.conf").write_text(settings + (newer_client() if version == "4" else ""))
        spark, trino = Spark(), Trino()
        self.hive = [Hive()] if version == "4" else []
        running = [trino, spark, *self.hive]
        self.arguments = [winnow, folder + "/warehouse", "--metastore", uri, *[option for engine in running for option in engine.options()]]
        command = [spark.python, "-c", CLIENT, *[engine.address for engine in running]]
        self.client = stack.enter_context(subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
        spark.run(f"create database shop location '{folder}/shop.db'")

    def ask(self, who: str, sql: str) -> str:
        """Returns the rows as the cases write them, or the error."""
        if not who.startswith(("winnow", "athena")):
            assert self.client.stdout
            print(json.dumps([who, sql]), file=self.client.stdin, flush=True)
            error, rows = json.loads(self.client.stdout.readline())
        else:  # by a new process, which has no earlier answers of the metastore
            dialect = "athena" if who == "athena" else "hive"
            winnow = Winnow(*self.arguments, "--dialect", dialect, "--database", "hive.shop", "--engine", who.partition(">")[2] or "local")
            error, _, rows = winnow.ask(sql)
            winnow.close()
        return f"ERROR {error}" if error else " | ".join(",".join("NULL" if v is None else str(v) for v in row) for row in rows)


def run(engines: Engines, cases: str) -> int:
    """Returns the number of answers that are wrong."""
    asked = wrong = 0
    for line in cases.replace("\n  ", " ").splitlines():
        if not line or line.startswith("#"):
            continue
        askers, _, rest = line.partition(": ")
        sql, _, want = rest.partition(" => ")
        if askers == "file":
            Path(sql).parent.mkdir(exist_ok=True)
            Path(sql).write_text(want.replace("⏎", "\n"))
            continue
        if "hive" in askers.split()[0] and not engines.hive:
            continue
        for who in (who for who in askers.split() if engines.hive or not who.endswith("hive")):
            got = engines.ask(who, sql)
            asked += bool(want)
            if not (got.startswith("ERROR") and want.removeprefix("ERROR ") in got if want.startswith("ERROR") else got == want):
                wrong += 1
                print(f"FAILED  {who}: {sql}\n  got  {got}\n  want {want}")
    print(f"{asked} answers, {wrong} wrong")
    return wrong


def main() -> int:
    version = " ".join(sys.argv[2:]) or "3"
    if len(sys.argv) < 2 or version not in ("3", "4"):
        print(__doc__)
        return 2
    with tempfile.TemporaryDirectory(prefix="winnow-test-") as folder, ExitStack() as stack:
        cases = Path(__file__).with_suffix(".txt").read_text().replace("$DIR", folder)
        return 1 if run(Engines(os.path.abspath(sys.argv[1]), folder, version, stack), cases) else 0


if __name__ == "__main__":
    sys.exit(main())
