"""The tables of the suite analysts: their files, and the views through which the queries read them."""

import re
import tomllib
from argparse import Namespace
from dataclasses import dataclass, field
from typing import Any

import real_data
import shape_columns
import shape_tables
import workload
from shape_tables import Table

FULL_BYTES = 60e6  # The text of an archive at full size.
REQUEST_LINE = re.compile(rb'\S+ \S+ \S+ \[.{26}\] "\S+ \S+ \S+" \d+ \d+ "')
ZEEK_SECONDS = 3 * 3600  # The one file of Zeek covers less time than this.


def keep_regular_requests(text: bytes, _number: int) -> bytes:
    """Leaves out the few lines with an escape or a malformed request, which not all peers can split."""
    return b"".join(line for line in text.splitlines(True) if b"\\" not in line and REQUEST_LINE.match(line))


def shift_connections(text: bytes, number: int) -> bytes:
    """Gives each copy of a Zeek log its own hours and connection IDs, and removes the comments."""
    lines = []
    for line in text.splitlines(True):
        if not line.startswith(b"#"):
            time, uid, rest = line.split(b"\t", 2)
            seconds, fraction = time.split(b".")
            lines.append(b"%d.%s\t%s%d\t%s" % (int(seconds) + number * ZEEK_SECONDS, fraction, uid, number, rest))
    return b"".join(lines)


def remove_header(text: bytes, _number: int) -> bytes:
    """Removes the first line, and turns CRLF into LF."""
    return b"".join(line + b"\n" for line in text.splitlines()[1:])


EDITS: dict[str, real_data.Edit] = {"web": keep_regular_requests, "zeek": shift_connections, "covid": remove_header}


@dataclass
class Source:
    """A section of queries/analysts.toml, which explains the keys."""

    name: str
    archive: str
    table: dict[str, Any]
    by_path: bool = False
    view: dict[str, dict[str, str]] = field(default_factory=dict)

    @property
    def table_name(self) -> str:
        """The name of the declared table. If there is a view, the view has the name that the queries use."""
        return f"{self.name}_files" if self.view else self.name

    def is_read_by(self, sql: str) -> bool:
        return bool(re.search(rf"\bfrom {self.name}\b", sql))

    def prepare(self, args: Namespace) -> Table | None:
        """Copies the files, once, and returns the table over them. It returns None if there is no clone."""
        archive = real_data.read_archives()[self.archive]
        folder = real_data.prepare(args, archive, FULL_BYTES, EDITS.get(self.archive))
        if not folder:
            return None
        table = Table(str(folder / (args.form or "gz")), **self.table)
        # chDB reads several files at once anyway, and its parallel parser only adds CPU time.
        table.peer_options.setdefault("chdb", {})["input_format_parallel_parsing"] = 0
        return table

    def with_view(self, sql: str, engine: str) -> str:
        """Puts the view in front of the first SELECT, with only the columns that the statement names."""
        if not self.view or not self.is_read_by(sql):
            return sql
        columns = self.view[engine] if engine == "winnow" else self.view["peers"] | self.view[engine]
        named = {name: value for name, value in columns.items() if shape_columns.is_named(name, sql)}
        hint = "not materialized " if engine == "duckdb" else ""  # It would store a CTE that the query reads twice.
        view = f"with {self.name} as {hint}(select {shape_columns.listed('{1} as {0}', named)} from {self.table_name})"
        if sql.startswith("with "):
            return f"{view}, {sql.removeprefix('with ')}"
        return sql.replace("select ", f"{view} select ", 1)

    def with_path(self, sql: str, table: Table) -> str:
        """Replaces the declared table with the path of its files."""
        return sql.replace(f"from {self.table_name}", f"from {shape_tables.quoted(table.folder)}")


def read() -> list[Source]:
    sections = tomllib.loads((workload.HERE / "queries/analysts.toml").read_text(encoding="utf-8"))
    return [Source(name, **section) for name, section in sections.items()]
