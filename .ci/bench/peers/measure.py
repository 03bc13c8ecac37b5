"""Measures one query of the main table in one peer. It reads the job as JSON and prints the wall and CPU seconds of the second run.

A peer is a module ENGINE_peer.py with a class Peer(data, form, name, sql), whose method run returns the rows.
"""

import glob
import importlib
import json
import sys
import time

import tables


def main():
    sys.tracebacklimit = 0  # Only the message of a failure is shown.
    job = json.load(sys.stdin)
    for table in tables.used(job["sql"]):  # Some engines would read a missing folder as an empty table.
        pattern = "/".join(tables.location(job["data"], table, job["form"]))
        if not glob.glob(pattern):
            sys.exit(f"no files match {pattern}")
    options = {"loaded": True} if job["loaded"] else {}
    peer = importlib.import_module(job["engine"] + "_peer").Peer(job["data"], job["form"], job["name"], job["sql"], **options)
    peer.run()
    wall, cpu = time.perf_counter(), time.process_time()
    peer.run()
    print(json.dumps({"wall": time.perf_counter() - wall, "cpu": time.process_time() - cpu}))


if __name__ == "__main__":
    main()
