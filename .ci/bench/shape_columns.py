"""A short notation for nested columns, and their types in each engine.

A column is NAME (a string), NAME:TYPE, NAME{FIELDS} (a struct) or NAME[FIELDS] (an array of structs). The type json is
JSON text in a string column, map is a map of strings, and array is an array of strings. A name with spaces is in
backticks.
"""

import re
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass
from typing import Generic, TypeAlias, TypeVar

Kind: TypeAlias = "str | Columns | list[Columns]"
Columns: TypeAlias = dict[str, Kind]
T = TypeVar("T")


def parse(text: str) -> Columns:
    return _fields(iter(re.findall(r"(?:`[^`]+`|[\w:])+[{\[]?|[}\]]", text)))


def _fields(tokens: Iterator[str]) -> Columns:
    fields: Columns = {}
    for token in tokens:
        if token in ("}", "]"):
            break
        name, _, kind = token.replace("`", "").rstrip("{[").partition(":")
        if token.endswith("{"):
            fields[name] = _fields(tokens)
        elif token.endswith("["):
            fields[name] = [_fields(tokens)]
        else:
            fields[name] = kind or "string"
    return fields


def is_named(name: str, query: str) -> bool:
    return "select *" in query or bool(re.search(rf"\b{name}\b", query))


def prune(columns: Columns, query: str) -> Columns:
    """Returns the columns and fields that a query names. A struct stays whole if none of its fields is named."""

    def pruned(kind: Kind) -> Kind:
        if isinstance(kind, str):
            return kind
        return [prune(kind[0], query)] if isinstance(kind, list) else prune(kind, query)

    return {name: pruned(kind) for name, kind in columns.items() if is_named(name, query)} or columns


def listed(form: str, types: Mapping[str, str]) -> str:
    """Formats each name with its type, and joins them with commas."""
    return ", ".join(form.format(name, kind) for name, kind in types.items())


@dataclass
class Types(Generic[T]):
    """The constructors of an engine's types."""

    scalar: Callable[[str], T]
    struct: Callable[[dict[str, T]], T]
    array: Callable[[T], T]

    def of(self, columns: Columns) -> dict[str, T]:
        return {name: self._convert(kind) for name, kind in columns.items()}

    def _convert(self, kind: Kind) -> T:
        if isinstance(kind, str):
            return self.array(self.scalar("string")) if kind == "array" else self.scalar(kind)
        return self.array(self._convert(kind[0])) if isinstance(kind, list) else self.struct(self.of(kind))
