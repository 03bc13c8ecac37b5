"""Makes random changes to an Iceberg table with pyiceberg."""

import datetime as dt
import itertools
import math
import random
import uuid
from collections import defaultdict
from collections.abc import Callable, Iterator
from decimal import Decimal
from pathlib import Path
from typing import Any

import pyarrow as pa
import pyarrow.parquet as pq
from pyiceberg import manifest, transforms, types
from pyiceberg.io.pyarrow import schema_to_pyarrow
from pyiceberg.schema import Schema
from pyiceberg.typedef import Record

NAMES = list("abcdefghk")  # few, so that dropped and renamed ones come back
DELETE_PATH, DELETE_POSITION = 2147483546, 2147483545
TIMES = [dt.datetime.fromisoformat(text) for text in (
    "1900-06-01 12:00", "1969-12-31 00:00", "1969-12-31 23:59:59.999999", "1970-01-01 00:00", "2023-12-31 23:59:59.999999",
    "2024-01-01 00:00", "2024-01-01 00:59:59.5", "2024-01-01 01:00", "2024-02-29 23:30", "2024-03-01 00:00:00.000001",
)]
# Ascending values of each type, at the edges of partitions and of truncated bounds.
VALUES: dict[str, list[Any]] = {
    "boolean": [False, True],
    "int": [-(2**31) + 20, -11, -10, -1, 0, 1, 9, 10, 300, 2**31 - 1],
    "long": [-(2**62), -11, -10, -1, 0, 1, 9, 10, 2**31, 2**63 - 1],
    "float": [-math.inf, -2.5, -0.0, 0.0, 0.25, 1024.0, math.nan],
    "double": [-1e300, -2.5, -0.0, 0.0, 0.1, 0.25, math.inf, math.nan],
    "decimal": [Decimal(text) for text in ("-9999.99", "-1.29", "-0.01", "0.00", "0.10", "1.28", "327.68", "9999.99")],
    "date": sorted({time.date() for time in TIMES}),
    "time": sorted({time.time() for time in TIMES}),
    "timestamp": TIMES,
    "timestamptz": [time.replace(tzinfo=dt.UTC) for time in TIMES],
    "string": ["", "A", "a", "a b/c=d", "ab", "abc", "null", "x" * 16, "x" * 20 + "a", "x" * 20 + "b", "äöü", "😀" * 17],
    "uuid": [uuid.UUID(int=n) for n in (0, 77, 2**127 - 1, 2**127, 2**128 - 1)],
    "binary": [b"", b"\0", b"abc", b"\x80", b"\xff" * 20],
    "fixed": [b"\0" * 16, b"a" * 16, b"\xff" * 16],
}
PRIMITIVES = [
    types.BooleanType(), types.FloatType(), types.DoubleType(), types.DecimalType(7, 2), types.DecimalType(20, 2),
    types.TimeType(), types.UUIDType(), types.BinaryType(), types.FixedType(16), types.LongType(),
    *2 * [types.IntegerType(), types.StringType(), types.DateType(), types.TimestampType(), types.TimestamptzType()],
]
PROMOTED = {"int": types.LongType(), "float": types.DoubleType(), "decimal": types.DecimalType(30, 2)}
TRANSFORMS = [
    *2 * [transforms.IdentityTransform()], transforms.BucketTransform(3), transforms.TruncateTransform(2),
    transforms.TruncateTransform(10), transforms.YearTransform(), transforms.MonthTransform(), transforms.DayTransform(),
    transforms.HourTransform(),
]


class Impossible(Exception):
    """The table has nothing to which a change applies."""


def kind(of: Any) -> str:
    """Returns the name of a type without its parameters."""
    return "".join(itertools.takewhile(str.isalpha, str(of)))


def parts(of: Any, path: tuple[str, ...] = ()) -> Iterator[tuple[tuple[str, ...], Any]]:
    """Yields the path and type of a value and of everything in it, except the keys of maps."""
    yield path, of
    if kind(of) == "struct":
        for field in of.fields:
            yield from parts(field.field_type, (*path, field.name))
    elif kind(of) == "list":
        yield from parts(of.element_type, (*path, "element"))
    elif kind(of) == "map":
        yield from parts(of.value_type, (*path, "value"))


def scalars(schema: Any) -> list[tuple[tuple[str, ...], Any]]:
    """Returns the primitive columns and fields that have one value in a row."""
    return [(path, of) for path, of in parts(schema.as_struct()) if of.is_primitive and not {"element", "value"} & {*path}]


class DeleteManifest(manifest.ManifestWriterV2):  # type: ignore[misc]
    """pyiceberg reads position deletes, but does not write them."""

    def content(self) -> Any:
        return manifest.ManifestContent.DELETES

    @property
    def _meta(self) -> dict[str, str]:
        return {**super()._meta, "content": "deletes"}


class History:
    """A table whose column id numbers the rows, and the changes that can happen to it."""

    def __init__(self, catalog: Any, folder: Path, seed: int) -> None:
        self.random = r = random.Random(seed)
        self.folder = folder
        self.numbers = itertools.count(2)
        self.rows = 0
        schema = Schema(types.NestedField(1, "id", types.LongType()), *self.new_fields(r.randint(2, 6), 2))
        self.table = catalog.create_table(f"d.t{seed}", schema, location=r.choice(["", "file://"]) + str(folder), properties={
            "format-version": r.choice("1222"),
            "write.parquet.row-group-limit": r.choice(["7", "50", "10000"]),
            "write.parquet.compression-codec": r.choice(["zstd", "snappy", "gzip"]),
            "write.metadata.metrics.default": r.choice(["truncate(16)", "truncate(2)", "full", "counts"]),
            "commit.manifest-merge.enabled": r.choice(["true", "false"]),
            "commit.manifest.min-count-to-merge": "2",
        })

    def any_change(self) -> Callable[[], None]:
        return self.random.choice([
            *4 * [self.append], *3 * [self.delete_positions], *2 * [self.add_partition, self.add_column, self.rename],
            self.delete, self.overwrite, self.import_file, self.drop_column, self.move, self.promote, self.drop_partition,
            self.roll_back,
        ])

    def pick(self, choices: list[Any]) -> Any:
        if not choices:
            raise Impossible
        return self.random.choice(choices)

    def new_fields(self, count: int, depth: int) -> list[Any]:
        return [types.NestedField(next(self.numbers), name, self.new_type(depth)) for name in self.random.sample(NAMES, count)]

    def new_type(self, depth: int) -> Any:
        match self.random.randrange(12) if depth else None:
            case 0 | 1:
                return types.StructType(*self.new_fields(self.random.randint(2, 3), depth - 1))
            case 2:
                return types.ListType(next(self.numbers), self.new_type(depth - 1), False)
            case 3:
                return types.MapType(next(self.numbers), types.StringType(), next(self.numbers), self.new_type(depth - 1), False)
        return self.pick([of for of in PRIMITIVES if depth == 2 or kind(of) != "uuid"])  # pyarrow builds no nested UUIDs

    def source(self, of: Any) -> Callable[[], Any]:
        """Returns a source of values from a narrow range, so that bounds rule out files."""
        r = self.random
        nulls = r.choice([0, 0, 0, 0.2, 0.2, 0.2, 1])
        if kind(of) == "struct":
            fields = {field.name: self.source(field.field_type) for field in of.fields}
            return lambda: None if r.random() < nulls else {name: value() for name, value in fields.items()}
        if kind(of) == "list":
            item = self.source(of.element_type)
            return lambda: None if r.random() < nulls else [item() for _ in range(r.randrange(3))]
        if kind(of) == "map":
            item = self.source(of.value_type)
            return lambda: None if r.random() < nulls else [(key, item()) for key in NAMES[: r.randrange(3)]]
        values = [v.bytes if kind(of) == "uuid" else v for v in VALUES[kind(of)]]
        values = values[r.randrange(len(values)) :][: r.randint(1, 3)]
        return lambda: None if r.random() < nulls else r.choice(values)

    def new_rows(self) -> Any:
        schema, ids = self.table.schema(), range(self.rows, self.rows + self.random.choice([1, 10, 40, 200]))
        self.rows = ids.stop
        sources = {field.name: self.source(field.field_type) for field in schema.fields}
        columns = {name: [value() for _ in ids] for name, value in sources.items()} | {"id": list(ids)}
        return pa.table(columns, schema=schema_to_pyarrow(schema, include_field_ids=False))

    def some_ids(self) -> str:
        first = self.random.randint(0, self.rows)
        return f"id >= {first} and id < {first + self.random.choice([1, 20, 150])}"

    def append(self) -> None:
        self.table.append(self.new_rows())

    def delete(self) -> None:
        self.table.delete(self.some_ids())

    def overwrite(self) -> None:
        self.table.overwrite(self.new_rows(), self.some_ids())

    def roll_back(self) -> None:
        self.table.manage_snapshots().set_current_snapshot(self.pick(self.table.snapshots()[-3:-1]).snapshot_id).commit()

    def write(self, rows: Any, **facts: Any) -> Any:
        path = self.folder / f"extra-{next(self.numbers)}.parquet"
        pq.write_table(rows, path, row_group_size=30)
        return manifest.DataFile.from_args(
            file_path=f"file://{path}", file_format=manifest.FileFormat.PARQUET, record_count=len(rows),
            file_size_in_bytes=path.stat().st_size, **facts,
        )

    def import_file(self) -> None:
        """Adds a file as from a Hive table: it has no field IDs and no partition columns."""
        schema, spec = self.table.schema(), self.table.spec()
        plain = {f.field_id: f for f in schema.fields if kind(f.field_type) in ("int", "long", "string", "boolean", "decimal")}
        if any(str(f.transform) != "identity" or f.source_id not in plain for f in spec.fields):
            raise Impossible
        keys = [plain[f.source_id] for f in spec.fields]
        file = self.write(
            self.new_rows().drop_columns([key.name for key in keys]), content=manifest.DataFileContent.DATA,
            partition=Record(*(self.source(key.field_type)() for key in keys)),
        )
        file.spec_id = spec.spec_id
        with self.table.transaction() as change:
            if self.table.name_mapping() is None:
                change.set_properties({"schema.name-mapping.default": schema.name_mapping.model_dump_json()})
            with change.update_snapshot().fast_append() as snapshot:
                snapshot.append_data_file(file)

    def delete_file(self, files: list[Any]) -> Any:
        """Writes a delete file for some rows of data files of one partition."""
        rows = []
        for file in files:
            count = self.random.randint(1, file.record_count)
            positions = self.pick([range(count), self.random.sample(range(file.record_count), 1 + count // 3)])
            rows += [(file.file_path, position) for position in positions]
        paths, positions = zip(*sorted(rows), strict=True)
        schema = Schema(types.NestedField(DELETE_PATH, "file_path", types.StringType(), True),
                        types.NestedField(DELETE_POSITION, "pos", types.LongType(), True))
        bounds = {"lower_bounds": {DELETE_PATH: paths[0].encode()}, "upper_bounds": {DELETE_PATH: paths[-1].encode()}}
        return self.write(pa.table([paths, positions], schema=schema.as_arrow()), partition=files[0].partition,
                          content=manifest.DataFileContent.POSITION_DELETES, **self.pick([bounds, {}]))

    def delete_positions(self) -> None:
        partitions = defaultdict(list)
        for task in self.table.scan().plan_files():
            partitions[task.file.spec_id, repr(task.file.partition)].append(task.file)
        chosen = [partitions[self.pick(sorted(partitions))] for _ in range(self.random.randint(1, 3))]
        self.table.transaction().upgrade_table_version(2).commit_transaction()
        with self.table.transaction() as change, change.update_snapshot().fast_append() as snapshot:
            added = []
            for files in chosen:
                spec, output = self.table.specs()[files[0].spec_id], snapshot.new_manifest_output()
                with DeleteManifest(spec, self.table.schema(), output, snapshot.snapshot_id, "deflate") as writer:
                    writer.add(manifest.ManifestEntry.from_args(
                        status=manifest.ManifestEntryStatus.ADDED, snapshot_id=snapshot.snapshot_id,
                        data_file=self.delete_file(files[: self.random.randint(1, 3)]),
                    ))
                added.append(writer.to_manifest_file())
            snapshot._process_manifests = lambda others: added + others

    def any_struct(self) -> tuple[tuple[str, ...], list[str], str]:
        """Returns the path of a struct or of the row, its fields that may change, and a name that is free."""
        path, of = self.pick([part for part in parts(self.table.schema().as_struct()) if kind(part[1]) == "struct"])
        names = [field.name for field in of.fields if field.name != "id"]
        return path, names, self.pick([name for name in NAMES if name not in names])

    def add_column(self) -> None:
        path, _, free = self.any_struct()
        self.table.update_schema().add_column((*path, free), self.new_type(1)).commit()

    def rename(self) -> None:
        path, names, free = self.any_struct()
        self.table.update_schema().rename_column((*path, self.pick(names)), free).commit()

    def move(self) -> None:
        path, names, _ = self.any_struct()
        self.table.update_schema().move_first((*path, self.pick(names))).commit()

    def drop_column(self) -> None:
        path, names, _ = self.any_struct()
        column, schema = ".".join((*path, self.pick(names[1:]))), self.table.schema()
        sources = [schema.find_column_name(f.source_id) for spec in self.table.specs().values() for f in spec.fields]
        if any(source.startswith(column) for source in sources):  # pyiceberg could not read the table afterwards
            raise Impossible
        self.table.update_schema().delete_column(column).commit()

    def promote(self) -> None:
        path, of = self.pick([part for part in parts(self.table.schema().as_struct()) if kind(part[1]) in PROMOTED])
        self.table.update_schema().update_column(path, PROMOTED[kind(of)]).commit()

    def add_partition(self) -> None:
        schema = self.table.schema()
        taken = ["id", *(schema.find_column_name(field.source_id) for field in self.table.spec().fields)]
        columns = [(path, of) for path, of in scalars(schema) if ".".join(path) not in taken]
        choices = [(path, transform) for path, of in columns for transform in TRANSFORMS if transform.can_transform(of)]
        path, transform = self.pick(choices if len(self.table.spec().fields) < 2 else [])
        self.table.update_spec().add_field(".".join(path), transform, f"p{next(self.numbers)}").commit()

    def drop_partition(self) -> None:
        self.table.update_spec().remove_field(self.pick(list(self.table.spec().fields)).name).commit()
