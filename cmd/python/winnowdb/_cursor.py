"""ADBC's cursor, with winnow's warnings."""

import contextlib
import functools
import inspect
import json
import threading
import uuid
import warnings
from collections.abc import Callable, Iterator
from typing import TYPE_CHECKING, Any, Concatenate, ParamSpec, TypeVar

import pyarrow
from adbc_driver_manager import OperationalError, dbapi

if TYPE_CHECKING:
    import polars

LABEL = "adbc.flight.sql.rpc.call_header.winnow-label"
LIBRARIES = {"winnowdb", "adbc_driver_manager", "pandas", "polars"}

P = ParamSpec("P")
R = TypeVar("R")


class IncompleteResultWarning(UserWarning):
    """Rows are missing from a result, or its values differ from those in the files."""

    def __init__(self, message: str, code: str = "") -> None:
        super().__init__(message)
        self.code = code


def session_warnings(connection: dbapi.Connection) -> list[dict[str, Any]] | None:
    """Returns the warnings of the latest statements, or None if the server does not offer them."""
    options = json.loads(connection.adbc_connection.get_option("adbc.flight.sql.session.options"))
    return json.loads(options["warnings"]) if "warnings" in options else None


def _warn(warning: Warning) -> None:
    """Warns at the user's line, and each time: Python would show only the first of a loop's incomplete results."""
    frame = inspect.currentframe()
    assert frame
    while frame.f_back and frame.f_globals.get("__name__", "").partition(".")[0] in LIBRARIES:
        frame = frame.f_back
    module = frame.f_globals.get("__name__", "<unknown>")
    warnings.warn_explicit(warning, type(warning), frame.f_code.co_filename, frame.f_lineno, module)


def _starts(method: Callable[Concatenate[Any, P], R]) -> Callable[Concatenate[Any, P], R]:
    @functools.wraps(method)
    def start(cursor: "Cursor", /, *args: P.args, **kwargs: P.kwargs) -> R:
        cursor._begin()
        with cursor._interruptible():
            result = method(cursor, *args, **kwargs)
        if not cursor.description:  # a write has ended, and nobody will fetch its result
            cursor._report()
        return result

    return start


def _reads_all(method: Callable[[Any], R]) -> Callable[[Any], R]:
    @functools.wraps(method)
    def read(cursor: "Cursor") -> R:
        with cursor._interruptible():
            result = method(cursor)
        cursor._report()
        return result

    return read


class _Stream:
    """Only exports a table. Polars would take just the first element of anything that is iterable."""

    def __init__(self, table: pyarrow.Table) -> None:
        self._table = table

    def __arrow_c_stream__(self, requested_schema: object = None) -> object:
        return self._table.__arrow_c_stream__(requested_schema)


class Cursor(dbapi.Cursor):
    """Raises an IncompleteResultWarning for each kind of problem in a result."""

    _label = ""  # names the current statement to the server
    _owes_report = False  # rows were handed out after the last report
    _reported: frozenset[str] = frozenset()  # codes
    _cancelled = False  # by the program

    execute = _starts(dbapi.Cursor.execute)
    executemany = _starts(dbapi.Cursor.executemany)
    executescript = _starts(dbapi.Cursor.executescript)
    adbc_ingest = _starts(dbapi.Cursor.adbc_ingest)

    fetchall = _reads_all(dbapi.Cursor.fetchall)
    fetch_arrow_table = _reads_all(dbapi.Cursor.fetch_arrow_table)
    fetch_df = _reads_all(dbapi.Cursor.fetch_df)

    def fetchone(self) -> tuple[Any, ...] | None:
        is_first = self.rownumber == 0
        try:  # cheaper for each row than a context manager
            row = super().fetchone()
        except OperationalError:
            with self._interruptible():
                raise
        self._fetched(is_first or row is None)
        return row

    def fetchmany(self, size: int | None = None) -> list[tuple[Any, ...]]:
        is_first = self.rownumber == 0
        with self._interruptible():
            rows = super().fetchmany(size)
        self._fetched(is_first or len(rows) < (size or self.arraysize))
        return rows

    def fetch_record_batch(self) -> pyarrow.RecordBatchReader:
        reader = super().fetch_record_batch()
        self._owes_report = True

        def batches() -> Iterator[pyarrow.RecordBatch]:
            yield from reader
            self._report()

        return pyarrow.RecordBatchReader.from_batches(reader.schema, batches())

    def fetch_arrow(self) -> Any:
        """Reads all rows first, since neither errors nor warnings pass through Arrow's C interface as they are."""
        return _Stream(self.fetch_arrow_table())

    def fetch_polars(self) -> "polars.DataFrame":
        import polars

        return polars.DataFrame(self.fetch_arrow())

    def adbc_cancel(self) -> None:
        self._cancelled = True
        super().adbc_cancel()

    def close(self) -> None:
        try:
            self._end()
        finally:
            super().close()

    @contextlib.contextmanager
    def _interruptible(self) -> Iterator[None]:
        """ADBC turns Ctrl-C into an ordinary error, after which a loop that catches errors would go on."""
        try:
            yield
        except OperationalError as error:
            by_driver = str(error).startswith("CANCELLED: [FlightSQL] context canceled")
            if by_driver and not self._cancelled and threading.current_thread() is threading.main_thread():
                raise KeyboardInterrupt from None
            raise

    def _begin(self) -> None:
        self._end()
        self._cancelled = False
        self._label, self._reported = uuid.uuid4().hex, frozenset()
        self.adbc_statement.set_options(**{LABEL: ""})  # the driver would add a second header
        self.adbc_statement.set_options(**{LABEL: self._label})

    def _end(self) -> None:
        if self._owes_report:
            self._report()

    def _fetched(self, is_first_or_last: bool) -> None:
        """A report costs a request, which is too much for each row."""
        self._owes_report = True
        if is_first_or_last:
            self._report()

    def _report(self) -> None:
        self._owes_report = False
        own = [w for w in session_warnings(self.connection) or [] if w["label"] == self._label]
        new = [w for w in own if w["class"] != "ADVICE" and w["code"] not in self._reported]
        self._reported |= {w["code"] for w in new}
        for found in new:
            _warn(IncompleteResultWarning(found["message"], found["code"]))
