#!/usr/bin/env python3
"""Investigates a planted outage at the shell, compares winnow grep with GNU grep on random patterns, and checks that privileges apply.

usage: grep.py WINNOW [PATTERNS [SEED]]
"""

import csv
import gzip
import json
import os
import random
import select
import subprocess
import sys
import tempfile
from pathlib import Path

from support.serving import Server

WINNOW = os.path.abspath(sys.argv[1]) if len(sys.argv) > 1 else ""
failures: list[str] = []


def check(name: str, got: object, want: object) -> None:
    if got != want:
        failures.append(name)
        print(f"{name}:\n  got  {str(got)[:600]}\n  want {str(want)[:600]}")


def run(folder: Path, *command: str, **env: str) -> subprocess.CompletedProcess[str]:
    environment = {**os.environ, "LC_ALL": "C.UTF-8", "TZ": "UTC", "XDG_CACHE_HOME": str(folder / "cache"), **env}
    return subprocess.run(command, cwd=folder, env=environment, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)


def outage(folder: Path) -> str:
    """Four commands, each of which uses only what the earlier ones have shown. Returns the id of the first failed request."""
    facts = json.loads(run(folder, sys.executable, str(Path(__file__).resolve().with_name("outage_logs.py")), "logs").stdout)

    def sql(text: str) -> list[list[str]]:
        return list(csv.reader(run(folder, WINNOW, "logs", "--format", "csv", "--no-header", "-e", text).stdout.splitlines()))

    worst = sql("select time_bucket(interval 10 minutes, time), count(*), min(time) from nginx where status >= 500 group by 1 order by 2 desc limit 3")
    start = min(row[0] for row in worst)
    kinds = sql(f"select message_template(message), min(`@timestamp`) from app group by 1 having min(`@timestamp`) >= '{start}' order by count(*) desc")
    check("the new message", facts["message"] in kinds[0][0], True)
    check("the start", kinds[0][1][:19], facts["start"])
    first = run(folder, WINNOW, "grep", kinds[0][0].partition(" <*>")[0], "logs", "--since", start).stdout.splitlines()[0]
    request = json.loads(first.partition(":")[2])["request_id"]
    check("the request", request, facts["request"])
    lines = run(folder, WINNOW, "grep", "-w", "-C", "1", request, "logs").stdout.splitlines()
    check("its records in time order", [line.partition(":")[0] for line in lines if request in line], ["nginx", "app", "worker"])
    check("its whole traceback", sum(line.startswith("worker:") for line in lines), 7)
    check("the lines around it", [facts[side] in line for side, line in zip(("before", "after"), [x for x in lines if x.startswith("app-")], strict=True)], [True] * 2)
    return str(request)


WORDS = ["a", "b", "ab", "Ab", "abc", "foo", "foo_bar", "1", "42", "é", "Étè", "k", "a.b", "a+b", "(a)", "[x]", "$", "^", "\\", "'", "%", "{1}", "${x}", "a|b", "*", "-"]
ATOMS = [".", "a", "b", "foo", "4", "é", " ", "_", "'", "%", "-", "[ab]", "[^a ]", "[]a]", "[a-c-]", r"[\.]", "[[:digit:]]", "[[:upper:]]", r"\.", r"\$", r"\*", r"\[", r"\\"]
ATOMS += [r"\w", r"\W", r"\s", r"\S", "[[:alpha:]]", "[[:punct:]]", "[^[:alnum:]_]", "[[:space:]]", "[[:lower:]]"]
WORDS += ["«ü»", "日本", "€"]
FLAGS = ["-i", "-w", "-x", "-v", "-c", "-C1", "-A2", "-B3", "-n", "-b", "-o", "-o", "-m3", "-1", *[""] * 8]


def pattern(r: random.Random, extended: bool, depth: int = 0) -> str:
    def operator(text: str) -> str:
        return text if extended else "".join("\\" + c if c in "()|+?{}" else c for c in text)

    parts = []
    for _ in range(r.randint(1, 3)):
        literal = ("\\" if extended else "") + r.choice("()|+?{")
        atom = r.choice([*ATOMS, literal, literal])
        if depth < 2 and r.random() < 0.2:
            atom = operator("(") + pattern(r, extended, depth + 1) + operator("|") + pattern(r, extended, depth + 1) + operator(")")
        parts.append(atom + operator(r.choice(["", "", "", "", "*", "+", "?", "{2}", "{1,2}"])))
    edges = [r"\<", r"\>", r"\b"] if depth == 0 else []
    return r.choice([*[""] * 7, "^", "^", *edges]) + "".join(parts) + r.choice([*[""] * 7, "$", "$", *edges])


def like_gnu_grep(folder: Path, patterns: int, seed: int) -> None:
    r = random.Random(seed)
    text = "".join(" ".join(r.choices(WORDS, k=r.randint(0, 4))) + "\n" for _ in range(400))
    (folder / "text").write_text(text)
    (folder / "t").mkdir()
    (folder / "t/text.gz").write_bytes(gzip.compress(text.encode()))
    run(folder, WINNOW, "sql", "-e", "create external table t (line string) row format serde 'lines' location 't'; analyze table t compute statistics for columns `$raw`")
    for _ in range(patterns):
        syntax = r.choice(["-F", "-E", ""])
        flags = [flag for flag in (syntax, *r.sample(FLAGS, 3)) if flag]
        if "-w" in flags and "-o" in flags:  # GNU grep 3.8 then omits some later words of a line
            flags.remove("-w")
        for _ in range(r.choice([1, 1, 1, 2])):
            flags += ["-e", " ".join(r.choices(WORDS, k=r.randint(1, 3))) if syntax == "-F" else pattern(r, syntax == "-E")]
        want = run(folder, "grep", *flags, "text")
        got = run(folder, WINNOW, "grep", "--dialect", r.choice(["hive", "athena"]), *flags, "t")
        check(f"grep {flags}", (got.returncode, got.stdout or got.stderr), (want.returncode, want.stdout))


def open_pipes(folder: Path) -> None:
    """Matches appear while a pipe is open, and the output is that for a file."""
    start = "2024-05-01 10:00:01,020 INFO served\n2024-05-01 10:00:02,020 ERROR hit\n"
    entries = "  at a\n" + "2024-05-01 10:00:03,020 INFO served\n" * 4 + "2024-05-01 10:00:04,020 ERROR x\n  hit\n"
    for first, rest in [(start, entries), ("a\nhit\nb", "c\n\nd\ne\nhit\nf\nhit")]:
        (folder / "piped").write_text(first + rest)
        for flags in (["-n", "-C1"], ["-v"], ["-bo"], ["-m2", "-A1"]):
            command = [WINNOW, "grep", *flags, "hit"]
            with subprocess.Popen(command, cwd=folder, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as child:
                assert child.stdin
                assert child.stdout
                os.write(child.stdin.fileno(), first.encode())
                check(f"early output of {flags}", bool(select.select([child.stdout], [], [], 60)[0]), True)
                output = child.communicate(rest.encode())[0].decode()
            check(f"a pipe with {flags}", output, run(folder, *command, "./piped").stdout)


def first_line(folder: Path) -> None:
    """A first line that looks like a header is searched, and so is a file whose name would hide it."""
    (folder / "notes.txt").write_text("disk;full\nfan;slow\n")
    check("the first line", run(folder, WINNOW, "grep", "full", "notes.txt").stdout, "disk;full\n")
    (folder / "_notes.txt").write_text("full stop\n")
    check("a hidden file that is named", run(folder, WINNOW, "grep", "-h", "stop", "_notes.txt", "notes.txt").stdout, "full stop\n")


def linked(folder: Path) -> None:
    """A link to the current log does not double its records."""
    (folder / "linked").mkdir()
    (folder / "linked/app-1.log").write_text("one\n")
    (folder / "linked/app.log").symlink_to("app-1.log")
    check("grep of a link", run(folder, WINNOW, "grep", "one", "./linked").stdout, "one\n")
    check("tail of a link", run(folder, WINNOW, "tail", "./linked").stdout, "one\n")


def mixed_times(folder: Path) -> None:
    """Programs call their times differently, and a time that cannot be read is reported."""
    (folder / "mixed").mkdir()
    for name, time in [("a", '"time":"2024-05-01T10:00:00Z"'), ("b", '"ts":"2024-05-01T10:00:00Z"'), ("c", '"time":null')]:
        (folder / f"mixed/{name}.log").write_text(f'{{{time},"level":"error","msg":"failed","service":"{name}"}}\n')
    done = run(folder, WINNOW, "grep", "-c", "failed", "./mixed", "--since", "2024-05-01")
    check("times with two names", (done.stdout, "1 matching records of mixed have no readable time" in done.stderr), ("2\n", True))


def privileges(folder: Path, request: str) -> None:
    """A mask, a hidden column and a row filter hold for grep, for its context and for tail. request is in each log of the outage."""
    (folder / "sales").mkdir()
    (folder / "sales/a.csv").write_text("north,4111,late\nsouth,4222,late\nnorth,4333,fine\n")
    rules = [{"user": "masked", "columns": [{"name": "card", "mask": "'****'"}]}, {"user": "northern", "filter": "region = 'north'"}]
    (folder / "rules.json").write_text(json.dumps({"tables": rules}))
    run(folder, WINNOW, "user", "add", "root", "masked", "northern", "nobody", "--users-file", "users", WINNOW_PASSWORD="secret")
    with Server(WINNOW, "--users-file", str(folder / "users"), "--rules-file", str(folder / "rules.json")) as server:

        def as_user(user: str, *command: str) -> tuple[int, str]:
            done = run(folder, WINNOW, *command, "--server", server.flight, "--user", user, WINNOW_PASSWORD="secret")
            return done.returncode, done.stdout

        ddl = f"create external table sales (region string, card string, note string) row format delimited fields terminated by ',' location '{folder}/sales'"
        check("the table", as_user("root", "sql", "-e", ddl + "; grant select on sales to user masked; grant select on sales to user northern")[0], 0)
        check("all of it", as_user("root", "grep", "4222", "sales"), (0, "south,4222,late\n"))
        check("a masked value", as_user("masked", "grep", "4222", "sales"), (1, ""))
        check("a masked record", as_user("masked", "grep", "south"), (0, "south\t****\tlate\n"))
        check("the end of a masked table", as_user("masked", "tail", "-n", "1", "sales"), (0, "north\t****\tfine\n"))
        for user in ("masked", "northern"):
            check(f"context for {user}", as_user(user, "grep", "-C1", "late", "sales"), (2, ""))
            for flag in ("-n", "--include=a*"):
                check(f"{flag} for {user}", as_user(user, "grep", flag, "late", "sales"), (2, ""))
            check(f"files for {user}", as_user(user, "grep", "-l", "late", "sales"), (0, "sales\n"))
        check("numbers at a server", as_user("root", "grep", "-n", "4222", "sales"), (0, "2:south,4222,late\n"))
        for command in (["grep", "late", "sales"], ["tail", "sales"]):
            status, output = as_user("northern", *command)
            check(f"a row filter in {command}", (status, "4111" in output, "south" in output), (0, True, False))
        for user in ("nobody", "masked"):
            check(f"grep of the path by {user}", as_user(user, "grep", "late", str(folder / "sales")), (2, ""))
            check(f"tail of the path by {user}", as_user(user, "tail", str(folder / "sales")), (1, ""))
        found = as_user("root", "grep", "-c", request, str(folder / "logs"))
        check("a folder of several kinds", found, (0, "3\n"))
        check("the same with a condition", as_user("root", "grep", "x", str(folder / "logs"), "--where", "true"), (2, ""))
        zoned = as_user("root", "grep", "-c", request, str(folder / "logs/nginx"), "--time-zone", "Asia/Tokyo", "--since", "2024-03-17 23:00")
        check("the time zone at a server", zoned, (0, "1\n"))
        check("no privilege", as_user("nobody", "grep", "late", "sales"), (2, ""))


def zones(folder: Path) -> None:
    """The hour that repeats is in the order of instants, also in a view."""
    times = [f"2026-11-01T{clock}:00Z" for clock in ("05:10", "05:50", "06:10", "06:50")]
    (folder / "autumn").mkdir()
    (folder / "autumn/a").write_text("\n".join(times) + "\n")
    flags = ["--warehouse", "zones", "--time-zone", "America/New_York"]
    run(folder, WINNOW, "sql", *flags, "-e", f"create external table t (ts timestamp) location '{folder}/autumn'; create view v as select * from t")
    table, view = (run(folder, WINNOW, "grep", *flags, "--since", "2026-11-01", "2026", name) for name in ("t", "v"))
    check("the repeated hour", table.stdout.split(), times)
    check("the repeated hour in a view", [line[11:16] for line in view.stdout.splitlines()], [t[11:16] for t in times])


def main() -> int:
    if not WINNOW:
        print(__doc__)
        return 2
    patterns, seed = ([int(text) for text in sys.argv[2:]] + [150, 1][len(sys.argv) - 2 :])[:2]
    with tempfile.TemporaryDirectory(prefix="winnow-test-") as folder:
        request = outage(Path(folder))
        like_gnu_grep(Path(folder), patterns, seed)
        open_pipes(Path(folder))
        first_line(Path(folder))
        linked(Path(folder))
        mixed_times(Path(folder))
        privileges(Path(folder), request)
        zones(Path(folder))
    print(f"{len(failures)} checks failed")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
