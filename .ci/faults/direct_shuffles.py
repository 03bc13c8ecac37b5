"""The rows of a shuffle go from worker to worker. The coordinator reads and writes less than a fiftieth of the bytes that the workers write."""

import re
from pathlib import Path

from clusters import Keys, add_worker, query
from harness import DIR, Node, Tally, must

tally = Tally()
keys = Keys(200_000)
must(DIR + "/wh", keys.ddl)
coordinator = Node("c", "coordinator")
workers = [add_worker(coordinator, f"w{i}") for i in range(3)]


def moved(nodes: list[Node], counter: str) -> int:
    """Returns the bytes that system calls have read (rchar) or written (wchar), on sockets and files."""
    return sum(int(re.findall(counter + r": (\d+)", Path(f"/proc/{n.process.pid}/io").read_text())[0]) for n in nodes)


def counters() -> list[int]:
    return [moved([coordinator], "rchar"), moved([coordinator], "wchar"), moved(workers, "wchar")]


for what, sql, expected in (
    ("GROUP BY", keys.grouped(0), keys.expected(0)),
    ("count(distinct)", "select count(distinct k) from pairs", [[str(keys.count)]]),
    ("a top 2", "select sum(v) s from pairs group by k order by s desc limit 2", [[str(2 * keys.count - 2)], [str(2 * keys.count - 4)]]),
    ("a join", "select count(*) from pairs a join pairs b on a.k = b.k", [[str(4 * keys.count)]]),
):
    before = counters()
    rows = query(coordinator, keys.settings + sql)
    read, written, shuffled = (b - a for a, b in zip(before, counters(), strict=True))
    tally(rows == expected, f"{what} has wrong rows", rows)
    tally(50 * max(read, written) < shuffled, f"{what} goes through the coordinator")
    print(f"{what}: the coordinator read {read:,} bytes and wrote {written:,}, the workers wrote {shuffled:,}")
tally.end("assertions on the way of shuffles held")
