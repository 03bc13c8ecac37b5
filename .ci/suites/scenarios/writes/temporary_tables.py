"""A temporary table of any form works like a table, and ends with its session."""

import os
from pathlib import Path

from harness import DIR, Tally, ask

wh, t = DIR + "/wh", Tally()
os.mkdir(DIR + "/d")
Path(DIR, "d/a").write_text("x\n")
for name, create in (
    ("e", f"create temporary external table e (s string) location '{DIR}/d'"),
    ("p", "create temporary table p partitioned by (k) as select 'x' as s, 1 as k"),
):
    a = ask(wh, f"{create}; select s from {name}")
    t(a.rows == ["x"], f"{create} can be read", a.error)
    t(not ask(wh, f"show tables like '{name}'").rows, f"{create} is gone in the next session", "it is still there")
t(os.path.exists(DIR + "/d/a"), "the file of the external one stays", "it is gone")
t.end("checks of temporary tables were right")
