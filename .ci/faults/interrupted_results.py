"""Interrupts a long result for each client: by a bad value, a limit, KILL QUERY, a pause of the client, and SIGTERM.

The client gets all rows, or it fails and can read why. A draining node refuses new statements and is not ready.
"""

import concurrent.futures
import json
import signal
import subprocess
import threading
import warnings
from functools import partial
from pathlib import Path

import adbc_driver_flightsql.dbapi as flight
import pyarrow as pa
import trino
from harness import BINARY, DIR, ENV, Node, Tally, begin, must, shell, wait_until
from pyhive import hive

warnings.simplefilter("ignore")
FILES, LINES = 60, 250
ROWS = FILES * LINES
SQL = "select n, rpad('x', 4000, 'x') as filler from "  # 60 MB, more than any client buffers
SETTING = "winnow.split.bytes=1500"  # about one task for each file, so that rows arrive before a late error
tally = Tally()


def by_command(command, started, whole):
    """Returns whether a program has printed the whole result, and its error."""
    process = begin(command, text=False)
    first = process.stdout.read(1)
    started()
    out = first + process.stdout.read()
    error = process.stderr.read().decode()
    return (whole(out), "") if process.wait() == 0 else (False, error + out[-600:].decode(errors="replace"))


def has_lines(out):
    return out.count(b"x" * 4000) == ROWS


def by_curl(options, node, sql, started):
    return by_command(["curl", "-fsSk", "--compressed", *options, "--data-binary", sql, f"{node.url}/v1/query?{SETTING}"], started, has_lines)


def by_arrow(node, sql, started):
    """A reader of the saved stream fails too."""
    accept = "Accept: application/vnd.apache.arrow.stream"
    process = begin(["curl", "-fsSk", "-H", accept, "--data-binary", sql, f"{node.url}/v1/query?{SETTING}"], text=False)
    first = process.stdout.read(1)
    started()
    out = first + process.stdout.read()
    try:
        return pa.ipc.open_stream(out).read_all().num_rows == ROWS and process.wait() == 0, ""
    except (OSError, pa.ArrowInvalid):
        return False, out[-600:].decode(errors="replace") if process.wait() else ""


def by_shell(node, sql, started):
    return by_command(shell(node.at["flight"], "-e", f"set {SETTING}; {sql}"), started, has_lines)


def by_driver(connect, node, sql, started):
    try:
        cursor = connect(node).cursor()
        cursor.execute("set " + SETTING)
        cursor.execute(sql)
        count = len(cursor.fetchmany(1))
        started()
        while rows := cursor.fetchmany(1000):
            count += len(rows)
        return count == ROWS, ""
    except Exception as e:  # noqa: BLE001 - each driver has exceptions of its own
        return False, str(e)


def host_and_port(address):
    host, port = address.rsplit(":", 1)
    return host, int(port)


DRIVERS = {
    "ADBC": partial(by_driver, lambda node: flight.connect("grpc://" + node.at["flight"], autocommit=True)),
    "Trino": partial(by_driver, lambda node: trino.dbapi.connect(*host_and_port(node.at["http"]), user="ann", max_attempts=1)),
    "PyHive": partial(by_driver, lambda node: hive.connect(*host_and_port(node.at["hive"]))),
}
PLAIN = {
    "CSV": partial(by_curl, []), "HTTP/1.0": partial(by_curl, ["--http1.0"]), "JSON lines": partial(by_curl, ["-H", "Accept: application/json"]),
    "Arrow": by_arrow, "the shell": by_shell, **DRIVERS,
}
SECURE = {"HTTP/2": partial(by_curl, ["--http2"]), "HTTP/1.0 with TLS": partial(by_curl, ["--http1.0", "--no-alpn"])}


def start(clients, *flags):
    tls = ["--tls-cert", DIR + "/localhost.crt"] if clients is SECURE else []
    node = Node("n", flags=["--hive-port", "127.0.0.1:0", "--slots", "1", "--max-running", "4", *tls, *flags])
    node.url = ("https://" if tls else "http://") + node.at["http"]
    return node


def curl(node, path, *options):
    return subprocess.run(["curl", "-sk", *options, node.url + path], check=False, capture_output=True, text=True).stdout


def running(node):
    return json.loads(curl(node, "/v1/queries"))


def interrupt(what, node, clients, sql, action, error):
    """All clients pause after their first rows while action runs. Then each must get all rows or, if error is given, that error."""
    paused, go_on = threading.Semaphore(0), threading.Event()

    def started():
        paused.release()
        go_on.wait()

    with concurrent.futures.ThreadPoolExecutor(len(clients)) as pool:
        results = {name: pool.submit(client, node, sql, started) for name, client in clients.items()}
        for _ in clients:
            tally(paused.acquire(timeout=60), f"{what}: a client has no first rows")
        try:
            action()
        finally:
            go_on.set()
    for name, result in results.items():
        whole, message = result.result()
        tally(error in message if error else whole, f"{what}: {name}", message[-230:])


def kill_all(node):
    for query in running(node):
        curl(node, "/v1/query", "--data-binary", f"kill query '{query['id']}'")


def status(node, path):
    return curl(node, path, "-o", "/dev/null", "-w", "%{http_code}")


def drain(node, clients):
    node.process.terminate()
    tally(wait_until(lambda: status(node, "/readyz") == "503", 5) and status(node, "/healthz") == "200", "a draining node is alive and not ready")
    refusal = curl(node, "/v1/query", "-i", "--data-binary", "select 1")
    tally(" 503" in refusal and "accepts no new statements" in refusal, "curl is not refused", refusal)
    for name in clients.keys() & {*DRIVERS, "the shell"}:
        _, message = clients[name](node, "select 1", lambda: None)
        tally(("error 503" if name == "Trino" else "accepts no new statements") in message, f"{name} is not refused", message)


def outlast_drain(node):
    node.process.terminate()
    wait_until(lambda: "the drain timeout has passed" in Path(node.log).read_text())


def check(clients):
    node = start(clients, "--drain-timeout", "5m")
    interrupt("a bad value", node, clients, SQL + f"t where assert_true(n < {ROWS // 2}) is null", lambda: None, "BAD_VALUE")
    limited = {name: client for name, client in clients.items() if name not in DRIVERS and name != "Arrow"}
    interrupt("a limit", node, limited, "set winnow.max.scan.bytes=40000; " + SQL + "t", lambda: None, "LIMIT")
    interrupt("KILL QUERY", node, clients, SQL + "t", partial(kill_all, node), "was killed")
    interrupt("a drain", node, clients, SQL + "t", partial(drain, node, clients), "")
    tally(node.process.wait(60) == 0 and "timeout" not in Path(node.log).read_text(), "the drain does not end with its statements")

    node = start(clients, "--drain-timeout", "1s")
    interrupt("the drain timeout", node, clients, SQL + "t", partial(outlast_drain, node), "--drain-timeout of 1s")
    tally(node.process.wait(60) == 0, "a drain that times out fails")

    node = start(clients, "--client-timeout", "3s")
    interrupt("no fetch", node, clients, SQL + "t", lambda: tally(wait_until(lambda: not running(node)), "statements wait for ever"), "fetched no rows for 3s")
    node.kill()


def stopped_client():
    """A stopped process answers no ping. Its statement ends although it has no rows to send yet, and the client learns why."""
    node = start(PLAIN, "--client-timeout", "2s", "--allow-transform")
    client = begin(shell(node.at["flight"], "-e", "select count(*) from (select transform(n) using 'sleep 600' as m from t) x"))
    wait_until(lambda: running(node))
    client.send_signal(signal.SIGSTOP)
    tally(wait_until(lambda: not running(node)), "the statement of a stopped client runs on")
    client.send_signal(signal.SIGCONT)
    _, error = client.communicate(timeout=60)
    tally(client.returncode and "its client was silent" in error, "a stopped client is not told why", error)
    node.kill()


Path(DIR, "t").mkdir()
for f in range(FILES):
    Path(DIR, "t", f"{f:03}").write_text("".join(f"{f * LINES + i}\n" for i in range(LINES)))
must(DIR + "/wh", f"create external table t (n int) location '{DIR}/t'")
subprocess.run([BINARY, "key", "cert", "localhost"], cwd=DIR, env=ENV, check=True, capture_output=True)
check(PLAIN)
check(SECURE)
stopped_client()
tally.end("interrupted results were whole or had their error")
