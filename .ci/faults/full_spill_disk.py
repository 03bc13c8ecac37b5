"""A worker whose spill disk is full fails no query that another worker can finish. Both logs and sys.nodes have the cause.

The disk is a tmpfs of 64 KiB in a mount namespace of the worker's own.
"""

import itertools
import subprocess
from pathlib import Path

from clusters import Keys, add_worker, query, trouble
from harness import DIR, Node, Tally, give_up, must, wait_until

CAUSE = "no space left on device"
if subprocess.run(["unshare", "-rm", "true"], check=False).returncode:
    give_up("no user and mount namespaces here")
tally = Tally()
keys = Keys(100_000)
numbers = itertools.count()
must(DIR + "/wh", keys.ddl)
spills = Path(DIR, "spills")
spills.mkdir()
coordinator = Node("c", "coordinator", flags=["--memory", "1MiB"])
mount = ["unshare", "-rm", "sh", "-c", f'mount -t tmpfs -o size=64k tmpfs {spills} && exec "$@"', "sh"]
full = add_worker(coordinator, "full", ["--slots", "1", "--spill-dir", str(spills)], mount)
add_worker(coordinator, "sound", ["--slots", "1", "--spill-dir", DIR])


def has_met_the_disk() -> bool:
    n = next(numbers)
    tally.attempt("a query fails because of one worker's disk", lambda: query(coordinator, keys.settings + keys.grouped(n)), keys.expected(n))
    return CAUSE in trouble(coordinator, "full")


tally(wait_until(has_met_the_disk), "sys.nodes does not have the cause", trouble(coordinator, "full"))
has_met_the_disk()
tally(not trouble(coordinator, "sound"), "the other worker is blamed", trouble(coordinator, "sound"))
tally(any("node=full" in line and CAUSE in line for line in Path(coordinator.log).read_text().splitlines()), "the coordinator's log lacks the cause")
tally(CAUSE in Path(full.log).read_text(), "the worker's log lacks the cause")
tally.end("assertions held beside a full spill disk")
