"""A worker with 2 slots runs 2 tasks at once, and no more, however many statements and coordinators there are.

Each task runs a script that notes its start and its end in a file. The scripts end only after all statements have reached the worker.
"""

import itertools
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from clusters import FRESH, add_worker, query, usable
from harness import DIR, Node, Tally, must, wait_until

SLOTS, STATEMENTS = 2, 12
tally = Tally()
marks, gate = Path(DIR, "marks"), Path(DIR, "gate")
marks.touch()
Path(DIR, "task.sh").write_text(f"echo 1 >>{marks}; while [ -e {gate} ]; do sleep 0.05; done; echo -1 >>{marks}; cat\n")
Path(DIR, "t").mkdir()
Path(DIR, "t", "a").write_text("1\n")
must(DIR + "/wh", f"create external table t (a int) location '{DIR}/t'")
first = Node("c1", "coordinator", flags=["--allow-transform"])
add_worker(first, "w", ["--slots", str(SLOTS), "--allow-transform"])
second = Node("c2", "coordinator", first.at["gossip"], flags=["--allow-transform"])
tally(wait_until(lambda: usable(second)), "the second coordinator has no worker")


def sent() -> int:
    return sum(int(query(c, "select tasks from sys.nodes where name = 'w'")[0][0]) for c in (first, second))


def running() -> list[int]:
    """Returns the number of running tasks after each start and end."""
    return list(itertools.accumulate(map(int, marks.read_text().split()), initial=0))


SQL = FRESH + f"select count(*) from (select transform(a) using 'sh {DIR}/task.sh' as b from t) x"
gate.touch()
with ThreadPoolExecutor(STATEMENTS) as pool:
    answers = [pool.submit(query, (first, second)[i % 2], SQL) for i in range(STATEMENTS)]
    try:
        tally(wait_until(lambda: sent() >= STATEMENTS and running()[-1] >= SLOTS), "the tasks have not reached the worker", running())
    finally:
        gate.unlink()
for answer in answers:
    tally.attempt("a statement has no right answer", answer.result, [["1"]])
tally(max(running()) == SLOTS, f"the most tasks at once are not {SLOTS}", running())
tally.end("assertions on shared slots held")
