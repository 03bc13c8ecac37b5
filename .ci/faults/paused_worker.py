"""Queries avoid a worker that is stopped with SIGSTOP, and sys.nodes says why. After SIGCONT the worker gets tasks again."""

import itertools
import signal
from concurrent.futures import ThreadPoolExecutor

from clusters import Keys, add_worker, query, trouble, usable
from harness import DIR, Node, Tally, must, wait_until

tally = Tally()
keys = Keys(20_000)
numbers = itertools.count(1000)
must(DIR + "/wh", keys.ddl)
coordinator = Node("c", "coordinator")
paused, *_ = (add_worker(coordinator, name) for name in ("paused", "w1", "w2"))


def states_there() -> set[str]:
    """Runs a query, and returns the states of its tasks on the paused worker."""
    n = next(numbers)
    tally.attempt("a query has no right answer", lambda: query(coordinator, keys.settings + keys.grouped(n)), keys.expected(n))
    tasks = f"sys.tasks t join sys.queries q on t.query_id = q.id where q.query like '%+ {n})%' and q.query not like '%sys.tasks%'"
    rows = query(coordinator, f"select distinct t.node, t.state from {tasks}")
    tally(rows, "sys.tasks lacks the query")
    return {state for node, state in rows if node == paused.name}


def pause() -> str:
    """Returns the trouble that sys.nodes had during one pause. It is empty if gossip removed the worker before a query noticed its silence."""
    seen = ""

    def is_avoided() -> bool:
        nonlocal seen
        asked = pool.submit(states_there)
        while not asked.done():
            seen = seen or trouble(coordinator, paused.name)
        return not asked.result() and paused.name not in usable(coordinator)

    paused.process.send_signal(signal.SIGSTOP)
    with ThreadPoolExecutor(1) as pool:
        tally(wait_until(is_avoided), "the stopped worker still gets tasks")
    paused.process.send_signal(signal.SIGCONT)
    tally(wait_until(lambda: "finished" in states_there()), "the worker gets no tasks after SIGCONT")
    has_ended = wait_until(lambda: not trouble(coordinator, paused.name))
    tally(has_ended, "the worker's trouble stays after SIGCONT", trouble(coordinator, paused.name))
    return seen


tally(wait_until(lambda: "finished" in states_there()), "the worker gets no tasks at all")
# Gossip comes first in about half of the pauses.
tally(any("does not respond" in pause() for _ in range(20)), "sys.nodes does not say why the worker is avoided")
tally.end("assertions held around a paused worker")
