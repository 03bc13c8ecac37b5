"""Queries and follows a file that Hadoop's client holds open in HDFS. All flushed events must be there, once.

usage: hdfs_open_file.py WINNOW

$WINNOW_HDFS names the server, as in real_servers.sh.
"""

import os
import subprocess
import sys
import tempfile
from itertools import pairwise
from pathlib import Path

from tail import WINNOW, Tail, line

SERVERS = Path(__file__).resolve().parents[1] / "servers"


def flush(writer: subprocess.Popen[str], events: range) -> None:
    assert writer.stdin and writer.stdout
    print(*map(line, events), "", sep="\n", file=writer.stdin, flush=True)
    if writer.stdout.readline() != "flushed\n":
        sys.exit("the writer has failed")


def check_count(scratch: str, location: str, want: int) -> str:
    sql = f"select count(distinct n) from '{location}'"
    got = subprocess.check_output([WINNOW, "sql", "--warehouse", scratch, "--format", "csv", "-e", sql], text=True).split()[-1]
    return "" if got == str(want) else f"{location} has {got} of {want} events"


def main() -> int:
    folder = f"hdfs://{os.environ['WINNOW_HDFS']}/winnow-ci/open-{os.getpid()}"
    file = folder + "/FlumeData.1714521600000.tmp"
    jars = subprocess.check_output([SERVERS / "jars.sh", "hdfs"], text=True).strip()
    command = ["java", "-cp", jars + "/*", str(SERVERS / "HdfsWriter.java"), file]
    faults = []
    with tempfile.TemporaryDirectory() as scratch, subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as writer:
        flush(writer, range(20))
        with Tail(Path(scratch), folder) as tail:
            for start, end in pairwise([20, 40, 200, 210, 380, 400]):
                flush(writer, range(start, end))
                faults += [check_count(scratch + "/sql", location, end) for location in (folder, file)]
            want = [line(n) for n in range(20, 400)]
            faults.append(tail.compare(want))
            writer.communicate()
            faults += [tail.compare(want), check_count(scratch + "/sql", folder, 400)]
    print("\n".join(filter(None, faults)) or "all events are there")
    return 1 if any(faults) else 0


if __name__ == "__main__":
    sys.exit(main())
