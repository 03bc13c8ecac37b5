"""After every kind of restore the masks apply, and only the warehouse that has taken over may keep the catalog copy."""

import json
import shutil
from pathlib import Path

from harness import BINARY, DIR, ENV, Node, Tally, ask, begin, end, must

t = Tally()
COPY = DIR + "/shared/copy"
USERS = ["--users-file", DIR + "/users", "--allow-path", DIR + "/shared", "--allow-path", DIR + "/cards"]
RULES = ["--rules-file", DIR + "/rules.json"]
KEEP = ["--catalog-copy", COPY]


def winnow(*words: str) -> str:
    answer = end(begin([BINARY, *words]))
    t(answer.code == 0, " ".join(words), answer.error)
    return "\n".join(answer.rows)


def mask(text: str) -> None:
    rule = {"user": "bob", "table": "cards", "columns": [{"name": "card", "mask": f"'{text}'"}]}
    Path(DIR, "rules.json").write_text(json.dumps({"tables": [rule]}))


def serve(warehouse: str, *flags: str) -> Node:
    return Node(warehouse, warehouse=f"{DIR}/{warehouse}", flags=flags)


def refused(reason: str, warehouse: str, *flags: str) -> None:
    try:
        serve(warehouse, *flags).kill()
        t(False, f"{warehouse} is refused")
    except RuntimeError as error:
        t(reason in str(error), f"{warehouse} is refused with a remedy", error)


def bob_sees(node: Node, card: str) -> None:
    rows = must(node.at["flight"], "select * from cards", "-u", "bob")
    t(rows == [card], f"bob sees {card} in {node.name}", rows)
    tables = must(node.at["flight"], "show tables", "-u", "bob")
    t(tables == ["cards"], f"{node.name} has the REVOKE", tables)


ENV["WINNOW_PASSWORD"] = "only for this test"
for user in ("root", "bob"):
    winnow("user", "add", user, *USERS[:2])
mask("first")
old = serve("old", *USERS, *RULES, *KEEP)
must(
    old.at["flight"],
    f"create table cards location '{DIR}/cards' as select '1234' card; create table near as select 1 n;"
    "grant select on cards to bob; grant select on near to bob; revoke select on near from bob",
    "-u",
    "root",
)
for path in (COPY, COPY + "/catalog.winnow-copy", DIR + "/shared/*/*"):
    denial = ask(old.at["flight"], f"select * from '{path}'", "-u", "bob").error
    t("only administrators" in denial, f"bob cannot read {path}", denial)
mask("second")
bob_sees(old, "second")
old.kill()

winnow("backup", DIR + "/backup", "--warehouse", DIR + "/old")
winnow("restore", DIR + "/backup", "--warehouse", DIR + "/clone")
shutil.copytree(DIR + "/old", DIR + "/by-hand")
for name in ("clone", "by-hand"):
    refused("--users-file", name)
    refused("--take-over", name, *USERS, *KEEP)
    bob_sees(serve(name, *USERS), "second")

refused("--take-over", "new", *USERS, *KEEP)
said = winnow("restore", COPY, "--take-over", "--warehouse", DIR + "/new")
t("lost with the disk: the data of default.near" in said, "the restore names the lost table", said)
refused("--catalog-copy", "old", *USERS, *RULES, *KEEP)
for _ in range(2):
    new = serve("new", *USERS, *KEEP)
    bob_sees(new, "second")
    new.kill()
Path(DIR, "rules.json").write_text("{}")
bob_sees(serve("new", *USERS, *RULES), "1234")
t.end("restores kept their masks")
