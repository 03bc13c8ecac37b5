"""Undoes removals in SeaweedFS and in HDFS, also with kills, and compares the files without winnow.

usage: undelete.py WINNOW
"""

import getpass
import json
import re
import sys
import tempfile
from collections import Counter
from pathlib import Path
from urllib.parse import quote

from support.session import Broken, Session
from support.storage import S3, Hdfs, request, server

DAYS, FILES_PER_DAY = 20, 3
REMOVALS = ["delete from t where day < 15", "alter table t drop partition (day >= 5)", "truncate table t"]


class Table:
    """A managed table with files of another program and of winnow."""

    def __init__(self, winnow: str, store: S3 | Hdfs, warehouse: Path) -> None:
        self.winnow, self.store, self.warehouse = winnow, store, warehouse
        for day in range(DAYS):
            for n in range(FILES_PER_DAY):
                store.write(f"lake/t/day={day}/log {n}+é.txt", f"{day * 100 + n}\n".encode())
        with self.session() as s:
            s.must(f"create table t (n int) partitioned by (day int) stored as textfile location '{store.root}/lake/t'")
            s.must("msck repair table t")
            s.must("insert into t values (-1, 1), (-2, 6)")

    def session(self) -> Session:
        return Session(self.winnow, self.warehouse, self.store.env)

    def names(self) -> list[str]:
        return [name for name in self.store.names("lake/t") if not re.search(r"/[._]|/$", name)]

    def state(self) -> object:
        """Returns the rows, the partitions and the files. winnow's own files get new names."""
        files = Counter((re.sub("/part-.*", "", name), self.store.read(name)) for name in self.names())
        with self.session() as s:
            return s.must("select * from t order by n").rows, s.must("show partitions t").rows, files

    def remove(self, sql: str) -> str:
        """Returns the command with which the statement's warning ends."""
        with self.session() as s:
            return s.must(sql).warnings[-1].partition("; to get them back, run ")[2]

    def run(self, sql: str) -> list[str]:
        with self.session() as s:
            return s.must(sql).warnings

    def kill_during(self, sql: str) -> bool:
        """Kills a statement when its first file has appeared. Reports whether it was still running."""
        with self.session() as s:
            s.send(sql)
            while not self.store.names("lake/t/day=0") and not s.has_answer(0):
                pass
            running = not s.has_answer(0)
            s.process.kill()
        return running


def expect(holds: bool, what: str) -> None:
    if not holds:
        raise Broken(what)


def check(t: Table) -> None:
    before = t.state()
    for sql in REMOVALS:
        undo = t.remove(sql)
        expect(t.state() != before, f"{sql} has removed nothing")
        expect(not t.run(undo) and t.state() == before, f"{sql} was not undone")

    undo = t.remove("delete from t")
    killed = t.kill_during(undo)
    with t.session() as s:
        if s.must("show trash t").rows:
            s.must(undo)
    expect(t.state() == before, "the undo was not completed after a kill")

    undo, refill = t.remove("delete from t"), "lake/t/day=3/log 0+é.txt"
    t.store.write(refill, b"7777\n")
    expect("new files in day=3" in t.run(undo)[0], "the refilled day is not named")
    t.run(undo + " force")
    expect(t.store.read(refill) == b"7777\n", "a new file was overwritten")
    expect(len(t.names()) == DAYS * FILES_PER_DAY + 3, "FORCE has lost or doubled files")
    left = [name for name in t.store.names("lake/.winnow-trash") if not name.endswith("/")]
    expect(not left, f"the trash still has {left[:3]}")
    print(f"{t.store.root.split(':')[0]}: 5 removals undone; the kill came {'during' if killed else 'after'} its statement")


def check_permissions(t: Table, store: Hdfs) -> None:
    paths = [f"{store.url}/lake/t/day=7", f"{store.url}/{quote('lake/t/day=7/log 0+é.txt')}"]
    for path in paths:
        request("PUT", f"{path}?op=SETPERMISSION&permission=750&user.name={getpass.getuser()}")
        request("PUT", f"{path}?op=SETOWNER&owner=flume&group=logs&user.name={getpass.getuser()}")
    t.run(t.remove("delete from t where day = 7"))
    for path in paths:
        status = json.loads(request("GET", f"{path}?op=GETFILESTATUS&user.name={getpass.getuser()}"))["FileStatus"]
        expect([status[key] for key in ("permission", "owner", "group")] == ["750", "flume", "logs"], f"{path}: {status}")


def main() -> None:
    with tempfile.TemporaryDirectory() as scratch:
        with server("seaweedfs") as env:
            check(Table(sys.argv[1], S3(env), Path(scratch, "s3")))
        with server("hdfs") as env:
            store = Hdfs(env)
            table = Table(sys.argv[1], store, Path(scratch, "hdfs"))
            check(table)
            check_permissions(table, store)


if __name__ == "__main__":
    main()
