"""Tests of the installed wheel. `.ci/run python_wheel` runs them, with a server at TEST_SERVER."""

import os
import signal
import subprocess
import sys
import tempfile
import threading
import time
import unittest
import warnings
from collections.abc import Callable, Sized
from pathlib import Path

import pandas
import polars
import pyarrow
import winnowdb

WHOLE_READERS: dict[str, Callable[[winnowdb.Connection, str], Sized]] = {
    "fetchall": lambda c, sql: c.execute(sql).fetchall(),
    "iteration": lambda c, sql: list(c.execute(sql)),
    "fetch_df": lambda c, sql: c.execute(sql).fetch_df(),
    "fetch_polars": lambda c, sql: c.execute(sql).fetch_polars(),
    "fetch_arrow_table": lambda c, sql: c.execute(sql).fetch_arrow_table(),
    "fetch_record_batch": lambda c, sql: c.execute(sql).fetch_record_batch().read_all(),
    "fetch_arrow": lambda c, sql: pyarrow.table(c.execute(sql).fetch_arrow()),
    "pandas": lambda c, sql: pandas.read_sql(sql, c),
    "polars": lambda c, sql: polars.read_database(sql, c),
    "polars in batches": lambda c, sql: polars.concat(polars.read_database(sql, c, iter_batches=True, batch_size=1)),
}
READERS: dict[str, Callable[[winnowdb.Connection, str], object]] = {
    **WHOLE_READERS,
    "fetchone": lambda c, sql: c.execute(sql).fetchone(),
    "fetchmany": lambda c, sql: c.execute(sql).fetchmany(1),
    "a write": lambda c, sql: c.execute(f"insert into copied {sql}"),
    "a script": lambda c, sql: c.cursor().executescript(f"insert into copied {sql}"),
}
FORKING_PARENT = """
import os, sys, winnowdb
connection = winnowdb.connect()
if os.fork():
    print(connection._engine.process.pid, flush=True)
sys.stdin.read()
os._exit(0)
"""


def is_running(pid: int) -> bool:
    try:
        return "State:\tZ" not in Path(f"/proc/{pid}/status").read_text()
    except (FileNotFoundError, ProcessLookupError):
        return False


class WinnowdbTest(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.connection = self.enterContext(winnowdb.connect(warehouse=self.folder / "warehouse"))
        self.create_tables(self.connection)

    def create_tables(self, connection: winnowdb.Connection) -> None:
        for name, text in ("good", "1\n2\n"), ("bad", "1\nx\n2\n"):
            (self.folder / name).mkdir(exist_ok=True)
            (self.folder / name / "a.txt").write_text(text)
            connection.execute(f"create external table {name} (n int) location '{self.folder / name}'")
        connection.execute("create table copied (n bigint)")

    def check_readers(self, connection: winnowdb.Connection) -> None:
        for name, read in READERS.items():
            for column in "n", "sum(n)":
                with self.subTest(name, column=column), warnings.catch_warnings(record=True) as seen:
                    warnings.simplefilter("default")
                    for table in "bad", "good", "bad":
                        read(connection, f"select {column} from {table}")
                    found = [(getattr(w.message, "code", w.message), w.filename) for w in seen]
                    self.assertEqual(found, [("BAD_VALUES", __file__)] * 2)

    def test_each_reader_warns_once(self) -> None:
        self.check_readers(self.connection)

    def test_long_result_is_whole_or_fails(self) -> None:
        rows = "from unnest(sequence(1, 200)) a (x), unnest(sequence(1, 200)) b (y)"
        for name, read in WHOLE_READERS.items():
            with self.subTest(name):
                self.assertEqual(len(read(self.connection, f"select x {rows}")), 200 * 200)
                with self.assertRaisesRegex(Exception, "condition is not true"):
                    read(self.connection, f"select assert_true(x + y < 400) {rows}")

    def test_ctrl_c_is_a_keyboard_interrupt(self) -> None:
        tables = ", ".join(f"unnest(sequence(1, 9000)) t{x} ({x})" for x in "xyz")
        self.addCleanup(signal.signal, signal.SIGINT, signal.signal(signal.SIGINT, signal.default_int_handler))
        running = "select id from sys.queries where state = 'running' and query like 'select max%'"

        def press_ctrl_c() -> None:
            with self.connection.adbc_clone() as other:
                while not other.execute(running).fetchall():
                    pass
            os.kill(os.getpid(), signal.SIGINT)

        threading.Thread(target=press_ctrl_c, daemon=True).start()
        with self.assertRaises(KeyboardInterrupt):
            self.connection.execute(f"select max(x + y + z) from {tables}").fetchall()

    def test_server(self) -> None:
        with self.assertRaisesRegex(winnowdb.Error, "password"):
            winnowdb.connect(os.environ["TEST_SERVER"], user="ann", password="wrong")
        with winnowdb.connect(os.environ["TEST_SERVER"], user="ann", password="secret") as connection:
            self.create_tables(connection)
            self.check_readers(connection)

    def test_warning_as_error_reaches_its_own_cursor(self) -> None:
        with warnings.catch_warnings(action="error"):
            bad = self.connection.execute("select sum(n) from bad")
            self.assertEqual(self.connection.execute("select sum(n) from good").fetchall(), [(3,)])
            self.assertRaises(winnowdb.IncompleteResultWarning, bad.fetchall)

    def test_frames_keep_their_types(self) -> None:
        frame = polars.read_database("select cast(n as tinyint) as n from good where n > 5", self.connection)
        self.assertEqual(frame.dtypes, [polars.Int8])
        pandas.DataFrame({"url": ["it's"]}).to_sql("pages", self.connection, index=False)
        self.assertEqual(pandas.read_sql_table("pages", self.connection, columns=["url"]).values.tolist(), [["it's"]])

    def test_options(self) -> None:
        self.connection.execute("create database sales")
        with winnowdb.connect(warehouse=self.folder / "warehouse", database="sales", settings={"winnow.strict": True}) as c:
            self.assertEqual(c.execute("select current_database()").fetchall(), [("sales",)])
            with self.assertRaisesRegex(winnowdb.Error, "winnow.strict"):
                c.execute("select sum(n) from default.bad").fetchall()

    def test_bad_options(self) -> None:
        self.assertRaisesRegex(winnowdb.Error, "--memry", winnowdb.connect, flags=["--memry=1GiB"])
        self.assertRaisesRegex(winnowdb.Error, "winnow.strikt", winnowdb.connect, settings={"winnow.strikt": True})
        self.assertRaisesRegex(winnowdb.Error, "schema", winnowdb.connect, database="nowhere")
        self.assertRaisesRegex(ValueError, "FROM", winnowdb.connect, "logs/")

    def test_others_are_refused(self) -> None:
        assert self.connection._engine
        self.assertRaisesRegex(winnowdb.Error, "private", winnowdb.connect, self.connection._engine.address)

    def test_engine_ends_with_its_last_connection(self) -> None:
        assert self.connection._engine
        process = self.connection._engine.process
        with self.connection.adbc_clone() as clone:
            self.connection.close()
            self.assertEqual(clone.execute("select sum(n) from good").fetchall(), [(3,)])
        self.assertEqual(process.poll(), 0)

    def test_engine_ends_with_a_killed_parent(self) -> None:
        with subprocess.Popen([sys.executable, "-c", FORKING_PARENT], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as parent:
            assert parent.stdout
            engine = int(parent.stdout.readline())
            self.assertTrue(is_running(engine))
            parent.send_signal(signal.SIGKILL)
            deadline = time.monotonic() + 120
            while is_running(engine) and time.monotonic() < deadline:
                time.sleep(0.05)
            self.assertFalse(is_running(engine))


if __name__ == "__main__":
    unittest.main()
