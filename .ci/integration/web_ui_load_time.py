#!/usr/bin/env python3
"""Measures the time from navigation until the web UI shows the editor and the list of tables.

usage: web_ui_load_time.py WINNOW [LOADS]

It prints medians with and without the browser's cache, and the CPU time of the page, which depends little on the machine's load.
It fails only if the web UI does not load.
"""

import json
import statistics
import subprocess
import sys
import time

from support.browser import Browser
from support.serving import Server

TABLES = "".join(f"create table logs_{i} (url string, status int, bytes bigint) partitioned by (day string);" for i in range(20))
# Notes the time, from the navigation on, of the first frame that has what one needs to begin.
WATCH = """new MutationObserver((_, o) => {
  if (!document.querySelector('.cm-content') || !document.querySelector('.tree summary')) return;
  o.disconnect();
  requestAnimationFrame(() => setTimeout(() => { window.usableAfter = performance.now(); }));
}).observe(document, {childList: true, subtree: true});"""
STEPS = """JSON.stringify({usable: window.usableAfter, requests: performance.getEntriesByType('resource').length + 1,
  sent: performance.getEntriesByType('resource').reduce((n, r) => n + r.transferSize, 0),
  painted: performance.getEntriesByName('first-contentful-paint')[0]?.startTime ?? 0})"""


def work(b: Browser) -> float:
    """Seconds of a processor that the page's thread has taken."""
    return float({m["name"]: m["value"] for m in b.call("Performance.getMetrics")["metrics"]}["TaskDuration"])


def load(b: Browser, url: str) -> dict[str, float]:
    b.open("about:blank")
    b.wait("location.href === 'about:blank'")
    before = work(b)
    b.open(url)
    b.wait("window.usableAfter > 0", 60)
    taken = work(b) - before
    time.sleep(0.3)  # later requests count too
    steps: dict[str, float] = json.loads(b.run(STEPS))
    steps["work"] = taken * 1000
    return steps


def main() -> None:
    if len(sys.argv) not in (2, 3):
        sys.exit(__doc__)
    loads = int(sys.argv[2]) if len(sys.argv) == 3 else 9
    with Server(sys.argv[1]) as server:
        subprocess.run([server.winnow, "sql", "--server", server.flight, "-q", "-e", TABLES], check=True)
        url = f"http://{server.http}/"
        with Browser() as b:
            b.call("Page.addScriptToEvaluateOnNewDocument", source=WATCH)
            first = load(b, url)
            print(f"the first load of a new browser: usable after {first['usable']:.0f} ms")
            for name, off in (("without a cache", True), ("with a cache", False)):
                b.call("Network.setCacheDisabled", cacheDisabled=off)
                load(b, url)
                all_loads = [load(b, url) for _ in range(loads)]
                usable, painted, taken, sent, requests = (
                    statistics.median(s[k] for s in all_loads) for k in ("usable", "painted", "work", "sent", "requests")
                )
                print(f"{name}: usable after {usable:.0f} ms (median of {loads}), first paint {painted:.0f} ms, "
                      f"{taken:.0f} ms of a processor, {requests:.0f} requests, {sent / 1000:.0f} kB")
            assert not b.errors, "\n".join(b.errors)
    print("ok")


if __name__ == "__main__":
    main()
