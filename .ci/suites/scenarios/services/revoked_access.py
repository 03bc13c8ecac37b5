"""Running statements and stored results end with their user's login or privileges, in each protocol, and only then."""

import base64
import json
import subprocess
import urllib.error
import urllib.request
from pathlib import Path
from typing import Any

from harness import BINARY, DIR, ENV, Node, Tally, begin, end, give_up, must, wait_until

PASSWORD = ENV["WINNOW_PASSWORD"] = "only for this test"
LOGINS, READERS = ["removed", "changed", "token"], ["revoked", "member", "masked", "viewer"]
# More than the buffers hold, so it runs for as long as its client does not read.
LONG = "select s, rpad(cast(n as string), 200, 'x') from (select s from {} limit 1) t lateral view explode(sequence(1, 300000)) x as n"
t, rules = Tally(), Path(DIR, "rules.json")


def user(*words: str, password: str = PASSWORD) -> str:
    command = [BINARY, "user", *words, "--users-file", DIR + "/users"]
    return subprocess.run(command, env={**ENV, "WINNOW_PASSWORD": password}, capture_output=True, text=True, check=True).stdout.strip()


def http(name: str, path: str, body: str | None = None) -> Any:
    login = base64.b64encode(f"{name}:{secrets.get(name, PASSWORD)}".encode()).decode()
    headers = {"Authorization": "Basic " + login, "Content-Type": "application/json"}
    url = path if "://" in path else f"http://{node.at['http']}{path}"
    try:
        return urllib.request.urlopen(urllib.request.Request(url, body.encode() if body else None, headers), timeout=60)
    except urllib.error.HTTPError as refusal:
        return refusal


def admin(sql: str) -> list[str]:
    return list(must(node.at["flight"], sql, "-u", "root"))


def in_browser(name: str, sql: str) -> str:
    """Starts a statement in a new tab of the web UI, and returns the path of its result."""
    return "/ui/result/" + str(json.load(http(name, "/ui/run", json.dumps({"session": sql, "sql": sql})))["id"])


def in_athena(name: str, sql: str) -> str:
    """Starts a statement in Athena's API, and returns the path of its execution."""
    started = json.load(http(name, "/query-executions", json.dumps({"QueryString": sql})))
    return "/query-executions/" + str(started["QueryExecutionId"])


def follow(name: str) -> subprocess.Popen[str]:
    command = [BINARY, "tail", "-f", "logs", "--server", node.at["flight"], "--user", name]
    process: subprocess.Popen[str] = begin(command, env={**ENV, "WINNOW_PASSWORD": secrets.get(name, PASSWORD)})
    if not process.stdout or "first" not in process.stdout.readline():
        give_up(end(process).error)
    return process


def running() -> list[str]:
    return sorted(query["user"] for query in json.load(http("root", "/v1/queries")))


Path(DIR, "logs").mkdir()
Path(DIR, "logs/a").write_text("first\n")
rules.write_text("{}")
user("add", "root", "stays", "expires", *LOGINS, *READERS)
secrets = {"token": user("token", "token")}
node = Node("n", flags=["--users-file", DIR + "/users", "--rules-file", str(rules), "--athena-api", "--athena-output", DIR + "/results"])
admin(
    f"create external table logs (s string) location '{DIR}/logs'; create view v as select s from logs; grant select on v to viewer;"
    "create role team; grant role team to member; grant select on logs to role team, stays, expires, removed, changed, token, revoked, masked"
)
secrets["expires"] = user("token", "expires", "--expires-in", "15s")
streams, tails, stored, pages, files = [], {}, {}, {}, {}
for name in ["expires", "stays", *LOGINS, *READERS]:
    if name in ["expires", *LOGINS]:
        tails[name] = follow(name)
    table = "v" if name == "viewer" else "logs"
    streams.append(http(name, "/v1/query", LONG.format(table)))
    stored[name] = in_browser(name, f"select s from {table}")
    files[name] = in_athena(name, f"select s from {table}") + "/results"
    t(wait_until(lambda name=name: b"first" in http(name, files[name]).read()), f"Athena's API gives {name} rows")
    queued = json.load(http(name, "/v1/statement", LONG.format(table)))
    pages[name] = json.load(http(name, queued["nextUri"]))["nextUri"]
in_browser("removed", "tail 1 follow select * from logs")
t(wait_until(lambda: len(running()) >= 22), "the statements run", running())

user("remove", "removed")
user("add", "changed", "token", password="another one")
secrets["changed"] = secrets["token"] = "another one"
admin("revoke select on logs from revoked; revoke role team from member; revoke select on v from viewer")
rules.write_text(json.dumps({"tables": [{"user": "masked", "table": "logs", "columns": [{"name": "s", "mask": "'x'"}]}]}))

for name in ["changed", "token", *READERS]:
    reason = "privileges" if name in READERS else "login has ended"
    for client, path in ("the web UI", stored[name] + "/rows?count=1"), ("Trino", pages[name]), ("Athena's API", files[name]):
        text = http(name, path).read().decode()
        t(reason in text and "first" not in text, f"{client} gives {name} no stored rows", text)
for name, process in tails.items():
    a = end(process)
    t(a.code == 3 and ("expired" if name == "expires" else "login has ended") in a.error, f"the tail of {name} ends", a)
t(wait_until(lambda: running() == ["expires", "expires", "stays", "stays"]), "only the permitted statements go on", running())
t(json.load(http("stays", stored["stays"]))["rows"] == 1, "other users keep their results")
t(b"first" in http("stays", files["stays"]).read(), "other users keep their results in Athena's API")
admin("create table old as select 'first' s, 1 n; grant select (s) on old to stays")
rows = in_browser("stays", "select s from old") + "/rows?count=1"
t(wait_until(lambda: b"first" in http("stays", rows).read()), "a grant on a column gives a result")
admin("alter table old change s line string")
t(b"first" in http("stays", rows).read(), "renaming a column ends nothing")
admin("alter table old rename to renamed")
t(b"first" in http("stays", rows).read(), "renaming a table ends nothing")
admin("revoke select (line) on renamed from stays")
t(b"privileges" in http("stays", rows).read(), "REVOKE works under the new name")
t.end("checks of revoked access hold")
