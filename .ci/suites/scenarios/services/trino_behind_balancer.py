"""A query that is offloaded to Trino survives one 429, 502, 503 or 504 of a load balancer, as the client protocol requires."""

import json

import mocks
from harness import DIR, Tally, ask


class Trino(mocks.Server):
    """A Trino 476. The balancer rejects one request, which never reaches Trino."""

    refuse = None

    def answer(self, h, body):
        if h.path == "/v1/info":
            return h.send(200, b'{"nodeVersion":{"version":"476"}}')
        if self.refuse and self.refuse[0] == h.command:
            code, self.refuse = self.refuse[1], None
            return h.send(code, Retry_After="1")
        page = {"id": "q", "stats": {"state": "QUEUED"}, "nextUri": self.url + "/v1/statement/queued/q/x/1"}
        if h.command == "GET":
            page = {"id": "q", "stats": {"state": "FINISHED"}, "columns": [{"name": "n", "type": "integer"}], "data": [[7]]}
        h.send(200, json.dumps(page).encode(), Content_Type="application/json")


trino, tally = Trino(), Tally()
for trino.refuse in None, ("POST", 503), ("GET", 429), ("GET", 502), ("GET", 503), ("GET", 504):
    what = f"after {trino.refuse}"
    a = ask(DIR + "/wh", "set winnow.engine=trino; select 7 as n", "--trino", trino.url + "/hive")
    tally(a.rows == ["7"], what, a.error)
tally.end("queries succeed")
