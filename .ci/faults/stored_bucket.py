"""stored_bucket.py FILE serves the objects of a JSON file as s3://b, with their recorded times.

It prints its port, and then a line for each request."""

import base64
import json
import os
import pathlib
import signal
import sys

import mocks


class LoggingS3(mocks.S3):
    def answer(self, h: mocks.Handler, body: bytes) -> None:
        os.write(sys.stdout.fileno(), f"{h.command} {h.path}\n".encode())  # one write, so that threads do not mix lines
        super().answer(h, body)


server = LoggingS3()
for key, stored in json.loads(pathlib.Path(sys.argv[1]).read_text()).items():
    server.objects["b"][key] = base64.b64decode(stored["data"])
    server.times[key] = stored["time"]
print(server.server_port, flush=True)
signal.pause()
