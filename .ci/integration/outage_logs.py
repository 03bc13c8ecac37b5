#!/usr/bin/env python3
"""Writes the logs of a web shop with a planted outage, and prints the planted facts as JSON.

usage: outage_logs.py DIR

DIR gets three days of nginx/ (access logs, rotated and partly gzipped), app/ (JSON lines) and worker/ (Python logs with tracebacks). A request
has the same id in all three. During the outage the database pool is exhausted and checkouts fail. The output is the same in every run.
"""

import gzip
import json
import random
import sys
from collections import defaultdict
from dataclasses import asdict, dataclass
from datetime import UTC, datetime, timedelta
from pathlib import Path

FIRST = datetime(2024, 3, 15, tzinfo=UTC)
LAST = datetime(2024, 3, 17, 18, tzinfo=UTC)
START = datetime(2024, 3, 17, 14, 20, tzinfo=UTC)
END = START + timedelta(minutes=30)
PATHS = ["/", "/search", "/product", "/product", "/cart", "/checkout", "/checkout"]
AGENTS = ["Mozilla/5.0 (X11; Linux x86_64) Firefox/123.0", "Mozilla/5.0 (iPhone; CPU iPhone OS 17_3 like Mac OS X) Safari/604.1", "curl/8.5.0"]
TRACEBACK = """
Traceback (most recent call last):
  File "/srv/shop/worker.py", line 88, in run
    self.handle(job)
  File "/srv/shop/orders.py", line 41, in handle
    {}
{}"""


@dataclass
class Facts:
    start: str = ""  # time of the first failed request, in UTC
    end: str = ""  # time of the last one
    message: str = "connection pool exhausted"  # part of the application's message, which occurs only in the outage
    failed: int = 0  # requests that failed with it
    request: str = ""  # id of the first one, which is once in each kind of log
    before: str = ""  # message of the application's record before that request's
    after: str = ""  # and of the record after it


class Shop:
    """Collects the records of each log with their times."""

    def __init__(self) -> None:
        self.random = random.Random(1)
        self.records: dict[str, list[tuple[datetime, str]]] = defaultdict(list)
        self.facts = Facts()

    def nginx(self, at: datetime, request: str, path: str, status: int, ms: int) -> None:
        r = self.random
        method = "POST" if path == "/checkout" else "GET"
        line = (
            f'203.0.113.{r.randint(1, 254)} - - [{at:%d/%b/%Y:%H:%M:%S} +0000] "{method} {path} HTTP/1.1" {status} {r.randint(200, 9000)} '
            f'"-" "{r.choice(AGENTS)}" rt={ms / 1000:.3f} rid={request}'
        )
        age = (LAST.date() - at.date()).days
        self.records["nginx/access.log" + ("", ".1", ".2.gz")[age]].append((at, line))

    def app(self, at: datetime, request: str, level: str, logger: str, message: str) -> None:
        stamp = at.isoformat(timespec="milliseconds").replace("+00:00", "Z")
        record = {"@timestamp": stamp, "level": level, "logger": logger, "message": message, "request_id": request}
        self.records["app/app.log"].append((at, json.dumps(record)))

    def worker(self, at: datetime, level: str, message: str) -> None:
        self.records["worker/worker.log"].append((at, f"{at:%Y-%m-%d %H:%M:%S},{at.microsecond // 1000:03} - shop.orders - {level} - {message}"))

    def serve(self, at: datetime) -> None:
        """Logs one request."""
        r = self.random
        request, path, order = f"{r.getrandbits(64):016x}", r.choice(PATHS), r.randint(10_000, 99_999)
        status, ms = 200, r.randint(5, 400)
        later = at + timedelta(milliseconds=r.randint(20, 90))
        if START <= at < END and path in ("/cart", "/checkout"):
            path, status, ms = "/checkout", 503, r.randint(5000, 5200)
            self.app(at, request, "ERROR", "shop.db", f"{self.facts.message} after {ms} ms: {r.randint(20, 90)} waiting for 10.0.3.{r.randint(2, 5)}:5432")
            trace = TRACEBACK.format("db = pool.acquire(timeout=5)", "TimeoutError: no free connection")
            self.worker(later, "ERROR", f"order {order} failed for request {request}{trace}")
            self.facts.failed += 1
            self.facts.request = self.facts.request or request
            self.facts.end = f"{at:%Y-%m-%d %H:%M:%S}"
            self.facts.start = self.facts.start or self.facts.end
        elif path == "/checkout" and r.random() < 0.02:  # errors that occur every day
            status = 500
            self.app(at, request, "ERROR", "shop.payment", f"payment of order {order} was declined with code {r.randint(1, 60)}")
            self.worker(later, "ERROR", f"order {order} was not paid in request {request}" + TRACEBACK.format("charge(order)", "ValueError: card declined"))
        elif r.random() < 0.03:
            status = 404
            self.app(at, request, "WARN", "shop.catalog", f"product {r.randint(1, 5000)} was not found")
        else:
            self.app(at, request, "INFO", "shop.http", f"served {path} in {ms} ms")
            if path == "/checkout":
                self.worker(later, "INFO", f"order {order} stored for request {request}")
        self.nginx(at, request, path, status, ms)


def write(folder: Path) -> Facts:
    shop = Shop()
    at = FIRST
    while at < LAST:
        shop.serve(at)
        pause = 4 if START <= at < END else 10 if 7 <= at.hour < 22 else 30  # customers retry in the outage
        at += timedelta(milliseconds=100 + int(shop.random.expovariate(1 / pause) * 1000))
    for name, records in shop.records.items():
        data = "".join(line + "\n" for _, line in sorted(records)).encode()
        file = folder / name
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_bytes(gzip.compress(data, mtime=0) if name.endswith(".gz") else data)
    app = [json.loads(line) for _, line in shop.records["app/app.log"]]
    i = next(i for i, record in enumerate(app) if record["request_id"] == shop.facts.request)
    shop.facts.before, shop.facts.after = app[i - 1]["message"], app[i + 1]["message"]
    return shop.facts


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    print(json.dumps(asdict(write(Path(sys.argv[1]))), indent=2))
