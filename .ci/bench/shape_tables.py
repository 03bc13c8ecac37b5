"""The tables of the suites shapes and services, as winnow and the peers declare them."""

import glob
import gzip
import re
import tomllib
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import shape_columns
from shape_columns import Columns, Types, listed

HIVE = Types[str](
    scalar=lambda kind: {"json": "string", "map": "map<string,string>"}.get(kind, kind),
    struct=lambda fields: f"struct<{listed('`{}`:{}', fields)}>",
    array="array<{}>".format,
)
JSON_FORMS = ("json", "array", "document")  # A file has an object on each line, one array of objects, or one object.


@dataclass
class Table:
    """A section of queries/shapes.toml or queries/services.toml."""

    folder: str  # In the file it is relative to the data, and by default the name of the table.
    columns: str  # in the notation of shape_columns.py
    form: str  # how the peers read the files: JSON_FORMS, records (CloudTrail's documents), lines, or a delimiter
    header: bool = False  # The first line names the columns, and columns only gives types.
    depth: int = 1  # of the files below the folder
    serde: str = ""
    serde_properties: dict[str, str] = field(default_factory=dict)
    clauses: str = ""  # the rest of the DDL before LOCATION
    properties: dict[str, str] = field(default_factory=dict)
    peer_columns: str = ""  # if they differ from winnow's
    peer_options: dict[str, dict[str, Any]] = field(default_factory=dict)  # for delimited text, by engine

    @property
    def files(self) -> str:
        return self.folder + "/*" * self.depth

    @property
    def quote(self) -> str:
        return '"' if self.form in (" ", ",") else ""

    def titles(self) -> dict[str, str]:
        """Returns the name of each column with its title in the header."""
        path = min(glob.glob(self.files))
        with gzip.open(path) if path.endswith(".gz") else open(path, "rb") as file:
            return {title.replace("-", "_"): title for title in file.readline().decode().strip().split(self.form)}

    def all_columns(self) -> Columns:
        declared = shape_columns.parse(self.columns)
        return {name: declared.get(name, "string") for name in self.titles()} if self.header else declared

    def columns_for_peer(self, query: str) -> Columns:
        """Spares a peer what the query does not name: JSON fields are left out, and other columns become strings."""
        if self.form == "lines":
            return {"line": "string"}
        columns = shape_columns.parse(self.peer_columns) or self.all_columns()
        if self.form in (*JSON_FORMS, "records"):
            return shape_columns.prune(columns, query)
        return {name: kind if shape_columns.is_named(name, query) else "string" for name, kind in columns.items()}

    def ddl(self, name: str) -> str:
        parts = [f"create external table {name}"]
        if columns := self.all_columns():  # A built-in log format has its own columns.
            parts.append(f"({listed('`{}` {}', HIVE.of(columns)).lower()})")
        if self.serde:
            parts.append(f"row format serde '{self.serde}'")
        if self.serde_properties:
            parts.append(f"with serdeproperties ({_pairs(self.serde_properties)})")
        parts += [self.clauses, f"location {quoted(self.folder)}"]
        if properties := self.properties | ({"skip.header.line.count": "1"} if self.header else {}):
            parts.append(f"tblproperties ({_pairs(properties)})")
        return " ".join(parts) + ";\n"


def quoted(text: str) -> str:
    return "'" + text.replace("\\", "\\\\").replace("'", "\\'") + "'"


def _pairs(properties: dict[str, str]) -> str:
    """Lists properties. A line break in a value is a space, so that long patterns can be wrapped."""
    return listed("'{}'={}", {name: quoted(value.replace("\n", " ")) for name, value in properties.items()})


def read(path: Path, data: str) -> dict[str, Table]:
    """Reads a file of tables. A section with like = "NAME" inherits the keys of that section."""
    sections, tables = tomllib.loads(path.read_text()), {}
    for name, section in sections.items():
        inherited = sections[section.pop("like")] if "like" in section else {}
        tables[name] = Table(**inherited | section | {"folder": f"{data}/{section.get('folder', name)}"})
    return tables


def named_in(tables: dict[str, Table], query: str) -> dict[str, Table]:
    """Returns the tables that SQL or an expression of Polars reads."""
    return {name: table for name, table in tables.items() if re.search(rf"(?:from |join[ (]|top\(|^){name}\b", query)}
