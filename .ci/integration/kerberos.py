#!/usr/bin/env python3
"""Reads and writes a real HDFS and a real Hive metastore that require Kerberos, with tickets from kinit and with a keytab.

usage: kerberos.py WINNOW [PROTECTION…]

PROTECTION is authentication, integrity or privacy; the default is all three. It runs on the loopback of its own network namespace,
and needs MIT Kerberos with its KDC, Java 25, micromamba and Maven.
"""

import os
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

from metastore import Metastore, ask
from support.hosts import isolate, run
from support.servers import SERVERS, script
from support.serving import Server, daemon

REALM = "WINNOW.TEST"
KDC_PORT = 88
JAVA_OPTIONS = os.environ.get("JAVA_TOOL_OPTIONS", "")
ROWS = 500_000  # more than a block of HDFS
PARTITIONS = 200  # more than a message of SASL


def make_realm(folder: Path) -> None:
    """Makes the KDC's database and the keytabs of hadoop, ann and bob. The keytab of bob is older than his keys."""
    (folder / "krb5.conf").write_text(f"""[libdefaults]
default_realm = {REALM}
dns_lookup_kdc = false
[realms]
{REALM} = {{
  kdc = 127.0.0.1:{KDC_PORT}
  database_name = {folder}/principals
  key_stash_file = {folder}/stash
}}
""")
    os.environ.update(KRB5_CONFIG=f"{folder}/krb5.conf", KRB5_KDC_PROFILE=f"{folder}/krb5.conf", KRB5CCNAME=f"{folder}/tickets")
    script(Path("kdb5_util"), "create", "-s", "-P", "master")
    for principal in ("hadoop/localhost", "ann", "bob"):
        script(Path("kadmin.local"), "addprinc", "-randkey", "+requires_preauth", principal)
        script(Path("kadmin.local"), "ktadd", "-k", f"{folder}/{principal.partition('/')[0]}.keytab", principal)
    script(Path("kadmin.local"), "cpw", "-randkey", "bob")


def write_site(file: Path, properties: dict[str, str]) -> None:
    file.write_text("<configuration>\n" + "".join(f"<property><name>{k}</name><value>{v}</value></property>\n" for k, v in properties.items()) + "</configuration>\n")


@contextmanager
def hadoop(folder: Path, protection: str) -> Iterator[str]:
    """Runs HDFS and a metastore, and yields the URL of HDFS. $HADOOP_CONF_DIR has the site files, which servers and winnow share."""
    conf = folder / protection
    conf.mkdir()
    principal, keytab = f"hadoop/_HOST@{REALM}", f"{folder}/hadoop.keytab"
    write_site(conf / "core-site.xml", {
        "hadoop.security.authentication": "kerberos", "hadoop.rpc.protection": protection,
        "hadoop.proxyuser.hadoop.hosts": "*", "hadoop.proxyuser.hadoop.users": "*",
    })
    write_site(conf / "hdfs-site.xml", {
        "dfs.namenode.kerberos.principal": principal, "dfs.namenode.keytab.file": keytab,
        "dfs.datanode.kerberos.principal": f"hadoop/localhost@{REALM}", "dfs.datanode.keytab.file": keytab,
        "dfs.web.authentication.kerberos.principal": principal,
        "dfs.block.access.token.enable": "true", "dfs.data.transfer.protection": protection, "ignore.secure.ports.for.testing": "true",
    })
    hive = {"hive.metastore.sasl.enabled": "true", "hive.metastore.kerberos.principal": principal, "hive.metastore.kerberos.keytab.file": keytab}
    write_site(conf / "hive-site.xml", hive)
    os.environ.update(HADOOP_CONF_DIR=str(conf), JAVA_TOOL_OPTIONS=f"-Xbootclasspath/a:{conf} -Djava.security.krb5.conf={folder}/krb5.conf {JAVA_OPTIONS}")
    with ExitStack() as running:
        said = script(SERVERS / "hdfs.sh", "start")
        running.callback(script, SERVERS / "hdfs.sh", "stop")
        metastore = Metastore("4")
        running.callback(metastore.stop)
        write_site(conf / "hive-site.xml", {**hive, "hive.metastore.uris": metastore.uri})
        yield "hdfs://" + said.partition("WINNOW_HDFS=")[2].split()[0]


def check(winnow: str, folder: Path, hdfs: str) -> None:
    conf = os.environ["HADOOP_CONF_DIR"]

    def shell(sql: str, *flags: str) -> str:
        command = [winnow, "sql", "-q", "--warehouse", conf + "/warehouse", "--metastore", conf, "--format", "csv", "--no-header", *flags, "-e", sql]
        return subprocess.run(command, check=False, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=600).stdout.strip()

    logs = f"create external table logs (n bigint, s string) location '{hdfs}/logs'"
    answers = {
        "select count(*), sum(n) from logs": f"{ROWS},{ROWS * (ROWS + 1) // 2}",
        "select sum(n) from hive.shop.days": str(PARTITIONS * (PARTITIONS + 1) // 2),
    }
    run("kinit", "-k", "-t", f"{folder}/ann.keytab", "ann")
    said = shell(f"""{logs}; insert into logs select n, concat('row ', n) from (select explode(sequence(1, {ROWS})) as n) x;
        create database hive.shop location '{conf}/shop';
        create external table hive.shop.days (n int) partitioned by (day int) location '{conf}/days';
        insert into hive.shop.days select n, n from (select explode(sequence(1, {PARTITIONS})) as n) x""")
    assert said == "", said
    for sql, want in answers.items():
        assert (said := shell(sql)) == want, f"with a ticket, {sql}: {said}"

    run("kdestroy")
    for sql in answers:
        assert "run kinit" in (said := shell(sql)), f"without a ticket, {sql}: {said}"
        assert "do not match those of the KDC" in (said := shell(sql, "--kerberos-keytab", f"{folder}/bob.keytab")), f"with an old keytab, {sql}: {said}"

    with Server(winnow, "--metastore", conf, "--kerberos-keytab", f"{folder}/ann.keytab") as server:
        ask(server, logs)
        for sql, want in answers.items():
            assert (said := ask(server, sql)) == want, f"with a keytab, {sql}: {said}"


def main() -> None:
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    for server in ("hdfs.sh", "metastore.sh"):
        script(SERVERS / server, "install")
    isolate()
    run("ip", "link", "set", "lo", "up")
    os.environ["WINNOW_REAL_NAME"] = f"kerberos-{os.getpid()}"
    with tempfile.TemporaryDirectory(prefix="winnow-test-") as text:
        folder = Path(text)
        (folder / "hosts").write_text(f"127.0.0.1 localhost {os.uname().nodename}\n")  # _HOST is localhost on every machine
        run("mount", "--bind", f"{folder}/hosts", "/etc/hosts")
        make_realm(folder)
        with daemon(["krb5kdc", "-n"], KDC_PORT):
            for protection in sys.argv[2:] or ["authentication", "integrity", "privacy"]:
                with hadoop(folder, protection) as hdfs:
                    check(os.path.abspath(sys.argv[1]), folder, hdfs)
                print(f"{protection}: tickets and a keytab log in; no ticket and an old keytab are named", flush=True)


if __name__ == "__main__":
    main()
