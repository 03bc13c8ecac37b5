"""Reads a file of queries, each with its text for winnow and for the peers.

  -- query NAME [dialect=athena] [tolerance=0.02]
  winnow's text
  -- duckdb      DuckDB's text. If it is missing or empty, winnow's text is used. "none" skips DuckDB.
  -- chdb        chDB runs only if this line is present. If its text is empty, DuckDB's is used.
  -- polars      The same for Polars.
  -- datafusion  The same for DataFusion.
  -- rg          The arguments of ripgrep, which replaces DuckDB. winnow's text is then "grep ARGUMENTS".
  -- check       For queries that write to {OUT}: a DuckDB query over {OUT}, whose rows are compared. Not measured.
"""

import re
from dataclasses import dataclass
from pathlib import Path

import rowsets
import timing


@dataclass
class Query:
    name: str
    options: dict[str, str]
    texts: dict[str, str]  # by engine
    check: str = ""

    def mismatch(self, ours: timing.Run, theirs: timing.Run) -> str:
        """Describes a difference between the results of two successful runs. It returns "" if they are equal."""
        assert ours.rows is not None and theirs.rows is not None
        return rowsets.mismatch(ours.rows, theirs.rows, float(self.options.get("tolerance", 1e-6)))


def read(path: Path) -> dict[str, Query]:
    blocks = re.split(r"(?m)^-- query ", path.read_text(encoding="utf-8"))[1:]
    return {query.name: query for query in map(_parse, blocks)}


def _parse(block: str) -> Query:
    head, body = block.split("\n", 1)
    name, *options = head.split()
    parts = ["winnow", *re.split(r"(?m)^-- (duckdb|chdb|polars|datafusion|rg|check)\s*$", body)]
    sections = {title: text.strip().rstrip(";") for title, text in zip(parts[::2], parts[1::2], strict=True)}
    check = sections.pop("check", "")
    default = "none" if "rg" in sections else sections.get("duckdb") or sections["winnow"]
    texts = {engine: text or default for engine, text in ({"winnow": "", "duckdb": ""} | sections).items()}
    texts = {engine: text for engine, text in texts.items() if text != "none"}
    return Query(name, dict(option.split("=") for option in options), texts, check)
