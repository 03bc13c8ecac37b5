#!/usr/bin/env python3
"""Runs every command of README.md and docs/*.md as it is written.

usage: manual.py WINNOW [PAGE…]

`go test ./cmd/winnow -run TestManual` runs the statements, and the commands whose output a page shows. This script runs the other blocks
on three hosts db1, db2 and db3. They are network namespaces with copies of /etc, /var/lib and /usr/local/bin, so the machine is not changed.

    ```sh               one command a line; servers run until the next block that starts one
    ```sql ann          statements that the user ann sends to the page's server
    ```crontab          commands that cron would run
    ```yaml /etc/x      a file, in any language, that exists from the start

ELSEWHERE lists the commands that other checks run. deploy.py runs all those of docs/deploy.md, and erasure.py those of docs/erasure.md.
cluster_security.py runs those of docs/security.md.
"""

import os
import re
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from support.hosts import isolate, new_host, run

ROOT = Path(__file__).resolve().parents[2]
HOSTS = {"db1": "10.79.0.1", "db2": "10.79.0.2", "db3": "10.79.0.3"}
PASSWORD = "the reader's"
SERVER = re.compile(r"^winnow (serve|ui)\b(?!.*--print-config)")
# Commands that this script does not run, by how they begin, and the check that does. The benchmark has none, because it takes an hour.
ELSEWHERE = {
    "go run ./cmd/winnow demo": "readme",
    "go test ./...": "readme",
    "go run ./cmd/winnow-torture simulate": "readme",  # a small one is a Go test
    ".ci/package dist": "packages",
    "sha256sum --check": "packages",
    "tar -xzf winnow_": "packages",
    "install winnow_": "packages",
    ".ci/site ": "site",
    "curl --data": "python_clients",
    "curl http": "python_clients",
    "kinit ": "kerberos",
    "winnow serve --kerberos-keytab": "kerberos",
    ".ci/bench/": "",
}
PAGES_ELSEWHERE = {"deploy", "erasure"}  # checks of these names run them
# The reader's tables, which pages query without creating them.
TABLES = """
create external table if not exists logs (status int) partitioned by (day string) location 'logs' tblproperties ('winnow.partitions'='path');
create external table if not exists shared (status int) location 'shared'
"""
HIVE_SITE = """<configuration>
  <property><name>hive.metastore.uris</name><value>thrift://127.0.0.1:9083</value></property>
</configuration>
"""
# The server with users for the statements of a named user.
USERS = "winnow key new cluster.key; winnow key cert db1; winnow user add root ann bob --users-file users"
SECURED = "winnow serve --listen 0.0.0.0 --cluster-key-file cluster.key --users-file users --tls-cert db1.crt"
# Substitutes for programs that cannot work here. scp only checks its arguments, and systemctl runs the service of a timer once.
STAND_INS = {
    "scp": '#!/bin/sh\n[ -f "$1" ] && [ "${2%:*}" != "$2" ]\n',
    "systemctl": """#!/bin/sh
[ "$1 $2" = "enable --now" ] || exit 1
[ -f "/etc/systemd/system/$3" ] && exec $(sed -n 's/^ExecStart=//p' "/etc/systemd/system/${3%.timer}.service")
""",
}


class Machines:
    """The hosts, and the servers that run on them."""

    def __init__(self, winnow: str, folder: Path) -> None:
        self.servers: list[subprocess.Popen[bytes]] = []
        self.hosts: dict[str, subprocess.Popen[bytes]] = {}
        for place in ("/etc", "/var/lib", "/usr/local/bin"):
            copy = folder / place[1:]
            copy.mkdir(parents=True)
            if place == "/etc":
                subprocess.run(["cp", "-a", "/etc/.", str(copy)], check=False, stderr=subprocess.DEVNULL)  # some files are root's alone
            run("mount", "--bind", str(copy), place)
        shutil.copy(winnow, "/usr/local/bin/winnow")
        for name, text in STAND_INS.items():
            Path("/usr/local/bin", name).write_text(text)
            Path("/usr/local/bin", name).chmod(0o755)
        Path("/etc/hosts").write_text("127.0.0.1 localhost\n" + "".join(f"{ip} {name}\n" for name, ip in HOSTS.items()))
        run("ip", "link", "add", "br0", "type", "bridge")
        run("ip", "link", "set", "br0", "up")
        for name, ip in HOSTS.items():
            self.hosts[name] = new_host(name)
            run("ip", "link", "add", "v-" + name, "type", "veth", "peer", "name", "eth0", "netns", str(self.hosts[name].pid))
            run("ip", "link", "set", "v-" + name, "master", "br0", "up")
            for command in ("link set lo up", "link set eth0 up", f"addr add {ip}/24 dev eth0"):
                run(*self.on(name), "ip", *command.split())

    def on(self, host: str) -> list[str]:
        return ["nsenter", "-t", str(self.hosts[host].pid), "-n", "-u"]

    def stop(self) -> None:
        for server in self.servers:
            server.terminate()
        for server in self.servers:
            server.wait(60)
        self.servers = []

    def serve(self, line: str, folder: Path) -> str:
        """Starts a server and waits until it is ready. A worker runs on a host of its own. Returns an error message, or an empty string."""
        ready = folder / f"ready-{len(self.servers)}"
        ready.unlink(missing_ok=True)
        log = folder / f"log-{len(self.servers)}"
        host = "db2" if "--role worker" in line or "worker.yaml" in line else "db1"
        with log.open("wb") as out:
            command = [*self.on(host), "bash", "-c", "exec " + line]
            server = subprocess.Popen(command, cwd=folder, stdout=out, stderr=out, env={**environment(folder), "WINNOW_READY_FILE": str(ready)})
        self.servers.append(server)
        end = time.monotonic() + 60
        while not ready.exists() and b"http://" not in log.read_bytes():
            if server.poll() is not None or time.monotonic() > end:
                return "it does not serve: " + log.read_text()[-500:]
            time.sleep(0.05)
        return ""

    def execute(self, line: str, folder: Path, stdin: str = "") -> str:
        """Runs a command on db1. Returns an error message, or an empty string."""
        done = subprocess.run([*self.on("db1"), "bash", "-ec", line], cwd=folder, env=environment(folder), input=stdin, text=True, capture_output=True,
                              timeout=120, check=False)
        return "" if done.returncode == 0 else f"exit code {done.returncode}: {done.stderr.strip()[-500:]}"


def environment(folder: Path) -> dict[str, str]:
    clean = {k: v for k, v in os.environ.items() if not k.startswith(("AWS_", "WINNOW_", "XDG_"))}
    return {**clean, "HOME": str(folder), "PROFILE": str(folder / "profile.ps1"), "PATH": "/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
            "WINNOW_PASSWORD": PASSWORD, "AWS_EC2_METADATA_DISABLED": "true", "TZ": "UTC"}


def surroundings(machines: Machines, folder: Path) -> None:
    """Creates what a page assumes that its reader has: files, users, tables and the folders of shells."""
    for place in ("logs/day=2024-05-01", "shared", ".local/share/bash-completion/completions", ".config/fish/completions", ".local/share/man/man1"):
        (folder / place).mkdir(parents=True)
    (folder / "logs/day=2024-05-01/a").write_text("200\n404\n")
    (folder / "shared/a").write_text("200\n")
    (folder / "password").write_text(PASSWORD + "\n")
    Path("/etc/hive/conf").mkdir(parents=True, exist_ok=True)
    Path("/etc/hive/conf/hive-site.xml").write_text(HIVE_SITE)
    if wrong := machines.execute(USERS + "; winnow sql -q", folder, TABLES):
        sys.exit("the reader's users and tables: " + wrong)
    for warehouse in (folder / "warehouse", Path("/var/lib/winnow/warehouse")):  # of servers that have run before
        (warehouse / ".winnow-history").mkdir(parents=True, exist_ok=True)


def commands(language: str, text: str, folder: Path) -> list[str]:
    """The commands of a block: one a line unless it ends with a backslash, without comments. /data stands for the page's folder."""
    lines = [re.sub(r"\s+#\s.*$", "", line).replace("/data", str(folder)) for line in text.replace("\\\n", "").splitlines()]
    if language == "crontab":
        lines = [line.split(maxsplit=5)[5] for line in lines]
    return [line for line in lines if line]


def blocks_of(page: Path) -> list[tuple[str, str, str]]:
    """The language, name and text of each block. Blocks that are followed by their output are left to TestManual."""
    text = page.read_text()
    found = list(re.finditer(r"^```(\w*) ?([^\n]*)\n(.*?)^```$", text, re.MULTILINE | re.DOTALL))
    shown = {m.start() for m in found if not m[1]}  # blocks without a language show output
    return [(m[1], m[2], m[3]) for m in found if m.end() + 1 not in shown]


def run_page(machines: Machines, page: Path, folder: Path) -> tuple[int, list[str]]:
    """Runs the blocks of a page. Returns the number of commands that ran, and the failures."""
    blocks = blocks_of(page)
    for left in ("/etc/winnow", "/var/lib/winnow"):  # by the page before
        shutil.rmtree(left, ignore_errors=True)
    surroundings(machines, folder)
    for _, name, text in blocks:
        if name.startswith("/"):
            Path(name).parent.mkdir(parents=True, exist_ok=True)
            Path(name).write_text(text)
    ran, wrong = 0, []
    rules = ""  # once a server of the page has had rules, its warehouse is not served without them
    for language, name, text in blocks:
        if language == "sql" and name:
            ran += 1
            machines.stop()
            if why := machines.serve(SECURED + rules, folder):
                sys.exit("the server with users: " + why)
            server = f"winnow sql -q --server grpc+tls://db1 --tls-ca db1.crt --user {name}"
            wrong += [f"{page.name}: {text}\n    {why}" for why in [machines.execute(server, folder, text)] if why]
        if language not in ("sh", "crontab"):
            continue
        lines = [line for line in commands(language, text, folder) if not any(line.startswith(begin) for begin in ELSEWHERE)]
        if any(SERVER.match(line) for line in lines):
            machines.stop()
        elif "127.0.0.1:32010" in text and not machines.servers:
            machines.serve("winnow serve", folder)
        for line in lines:
            ran += 1
            if flag := re.search(r" --rules-file \S+", line):
                rules = flag[0]
            why = machines.serve(line, folder) if SERVER.match(line) else machines.execute(line, folder)
            wrong += [f"{page.name}: {line}\n    {why}"] if why else []
    machines.stop()
    return ran, wrong


def stale() -> list[str]:
    """Returns the entries of ELSEWHERE that are out of date."""
    checks = (ROOT / ".ci/checks.sh").read_text()
    text = "".join(p.read_text() for p in [ROOT / "README.md", *ROOT.glob("docs/*.md")])
    return [f"no page has {begin!r}" for begin in ELSEWHERE if "\n" + begin not in text] + [
        f".ci/run does not run {check!r}, which {begin!r} is left to" for begin, check in ELSEWHERE.items() if check and f"\ncheck {check} " not in checks
    ]


def main() -> int:
    if len(sys.argv) < 2 or not os.access(sys.argv[1], os.X_OK):
        sys.exit("usage: manual.py WINNOW [PAGE…]")
    isolate()
    pages = [p for p in [ROOT / "README.md", *sorted(ROOT.glob("docs/*.md"))] if p.stem not in PAGES_ELSEWHERE]
    pages = [p for p in pages if p.stem in (sys.argv[2:] or [p.stem])]
    total, failed = 0, stale()
    with tempfile.TemporaryDirectory() as text:
        machines = Machines(os.path.abspath(sys.argv[1]), Path(text))
        try:
            for page in pages:
                folder = Path(text, "pages", page.parent.name, page.stem)
                folder.mkdir(parents=True)
                ran, wrong = run_page(machines, page, folder)
                total, failed = total + ran, failed + wrong
        finally:
            machines.stop()
            for host in machines.hosts.values():
                host.kill()
            run("umount", "--lazy", "/etc", "/var/lib", "/usr/local/bin")
    print("\n".join(failed))
    print(f"{total} commands of {len(pages)} pages, {len(failed)} broken")
    return min(len(failed), 1)


if __name__ == "__main__":
    sys.exit(main())
