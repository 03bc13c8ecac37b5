"""The tables of the wide suite, and how those that the generator does not write are derived from its data.

The logs are copied without their corrupt rows, which the peers treat differently. The same rows are also stored as quoted CSV, zstd, bzip2 and Parquet.
"""

import bz2
import random
import re
import time
from pathlib import Path

from peers import tables as main_tables

HOURS, DAYS = ["year", "month", "day", "hour"], ["year", "month", "day"]
TWEETS = [
    ("created_at", "string"),
    ("id", "bigint"),
    ("text", "string"),
    ("source", "string"),
    ("user", "struct<id:bigint,screen_name:string,name:string,location:string,followers_count:bigint,friends_count:bigint,verified:boolean,lang:string>"),
    ("entities", "struct<hashtags:array<struct<text:string>>>"),
    ("retweet_count", "int"),
    ("favorite_count", "int"),
    ("lang", "string"),
]
AGENT_WORDS = "bot curl python okhttp probe Trident Firefox iPhone Android spider crawl wget java scrapy slurp yandex baidu headless phantom lighthouse"
COUNTRIES = "US DE JP BR IN FR GB CN AU SE"


def table(folder, columns, form="\t", parts=(), pattern="*"):
    """Describes a table. form is a delimiter, or csv, json, lines, regex or parquet."""
    return {"folder": folder, "files": f"{folder}/{'*/' * len(parts)}{pattern}", "columns": columns, "form": form, "parts": parts}


def describe(data, derived):
    """Returns all tables by name."""
    columns = main_tables.tables()
    flat = [(name, "string" if kind.startswith("map") else kind) for name, kind in columns["weblogs"]]
    return {
        "weblogs": table(f"{derived}/weblogs", columns["weblogs"], parts=HOURS),
        "users": table(f"{data}/users", columns["users"]),
        "nginx": table(f"{derived}/nginx", columns["nginx"], "regex", DAYS),
        "tweets": table(f"{derived}/tweets", TWEETS, "json", HOURS),
        "tweet_lines": table(f"{derived}/tweets", [("line", "string")], "lines", HOURS),
        "hits": table(f"{data}/wide/plain", columns["hits"], "\x01"),
        "hits_parquet": table(f"{derived}/hits_parquet", columns["hits"], "parquet"),
        "weblogs_csv": table(f"{derived}/weblogs_csv", flat, "csv"),
        "weblogs_zstd": table(f"{derived}/weblogs_zstd", flat),
        "weblogs_bz2": table(f"{derived}/weblogs_bz2", flat),
        "weblogs_parquet": table(f"{derived}/weblogs_parquet", flat, "parquet"),
        "networks": table(f"{derived}/networks", [("lo", "bigint"), ("hi", "bigint"), ("country", "string"), ("asn", "int")]),
        "incidents": table(f"{derived}/incidents", [("id", "int"), ("began", "timestamp"), ("ended", "timestamp")]),
        "patterns": table(f"{derived}/patterns", [("pattern", "string"), ("label", "string")]),
    }


def hive_ddl(name, t):
    serde = "row format serde 'org.apache.hadoop.hive.serde2.{}' with serdeproperties ('{}'='{}')"
    formats = {
        "parquet": "stored as parquet",
        "json": "row format serde 'org.apache.hive.hcatalog.data.JsonSerDe'",
        "lines": "row format delimited",
        "csv": serde.format("OpenCSVSerde", "typed", "true"),
        "regex": serde.format("RegexSerDe", "input.regex", main_tables.NGINX.replace("\\", "\\\\")),
    }
    form = formats.get(t["form"]) or (
        f"row format delimited fields terminated by '\\{ord(t['form']):03o}' collection items terminated by ',' map keys terminated by ':'"
    )
    columns = ", ".join(f"`{column}` {kind}" for column, kind in t["columns"])
    if not t["parts"]:
        return f"create external table {name} ({columns}) {form} location '{t['folder']}';\n"
    parts = ", ".join(f"`{part}` string" for part in t["parts"])
    return f"create external table {name} ({columns}) partitioned by ({parts}) {form} location '{t['folder']}';\nmsck repair table {name};\n"


def is_weblog(line):
    fields = line.split(b"\t")
    return len(fields) == 12 and fields[6].isdigit() and line.isascii()


def is_tweet(line):
    return re.search(rb'"retweeted":\w+,"lang":"\w+"}$', line[-50:])


def networks():
    r = random.Random(1)
    cuts = [0, *sorted(r.sample(range(1, 1 << 24), 99999)), 1 << 24]
    for i in range(len(cuts) - 1):
        yield cuts[i] << 8, (cuts[i + 1] << 8) - 1, r.choice(COUNTRIES.split()), r.randrange(5000)


def incidents():
    def clock(second):
        return time.strftime("%Y-%m-%d %H:%M:%S", time.gmtime(1709251200 + second))

    r = random.Random(2)
    for i, second in enumerate(r.sample(range(30 * 86400), 2000)):
        yield i, clock(second), clock(second + r.randrange(60, 900))


def derive(data, derived, days, tables, duckdb):
    """Writes the derived tables among tables, each once. duckdb(table, sql) runs a statement over one of them."""

    def clean_copy(folder, is_valid):
        source = Path(data, folder.name, "plain")
        for path in sorted(source.rglob("*")):
            if path.is_file() and int(re.search(r"day=(\d+)", str(path))[1]) <= days:
                target = folder / path.relative_to(source)
                target.parent.mkdir(parents=True, exist_ok=True)
                with path.open("rb") as lines:
                    target.write_bytes(b"".join(filter(is_valid, lines)))

    def export(folder, source, file, options):
        columns = ", ".join(name for name, _ in tables[folder.name]["columns"])
        duckdb(source.split()[0], f"copy (select {columns} from {source}) to '{folder}/{file}' ({options})")

    def bzip2(folder):
        for i, path in enumerate(sorted(Path(derived).glob("weblogs/*/*/day=01/*/*"))):
            (folder / f"{i}.bz2").write_bytes(bz2.compress(path.read_bytes()))

    def tsv(folder, rows):
        (folder / "0").write_text("".join("\t".join(map(str, row)) + "\n" for row in rows))

    steps = {
        "weblogs": (clean_copy, is_weblog),
        "nginx": (clean_copy, re.compile(main_tables.NGINX.encode()).match),
        "tweets": (clean_copy, is_tweet),
        "weblogs_csv": (export, "weblogs where day <= '04' and user_id is not null and referrer is not null", "0.csv", "header false, force_quote *"),
        "weblogs_zstd": (export, "weblogs", "0.tsv.zst", "format csv, header false, delimiter '\t', quote '', nullstr '\\N', compression zstd"),
        "weblogs_parquet": (export, "weblogs", "0.parquet", "format parquet"),
        "hits_parquet": (export, "hits", "0.parquet", "format parquet"),
        "weblogs_bz2": (bzip2,),
        "networks": (tsv, networks()),
        "incidents": (tsv, incidents()),
        "patterns": (tsv, [(f"%{word}%", word) for word in AGENT_WORDS.split()]),
    }
    for name, (step, *arguments) in steps.items():
        folder, done = Path(derived, name), Path(derived, name + ".done")
        if name in tables and not done.exists():
            folder.mkdir(parents=True, exist_ok=True)
            step(folder, *arguments)
            done.touch()
