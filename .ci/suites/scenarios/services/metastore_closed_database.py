"""A database that the user may not read does not hide the others. The mock is a metastore with storage-based authorization."""

import socketserver
import struct
import threading

from harness import DIR, Tally, ask

text = lambda s: struct.pack(">i", len(s)) + s.encode()
field = lambda kind, n, value: struct.pack(">bh", kind, n) + value
texts = lambda items: struct.pack(">bi", 11, len(items)) + b"".join(map(text, items))
closed = set()


class Metastore(socketserver.StreamRequestHandler):
    def number(self, form):
        return struct.unpack(">" + form, self.rfile.read(struct.calcsize(">" + form)))[0]

    def value(self, kind):
        if kind == 11:
            return self.rfile.read(self.number("i")).decode()
        if kind == 15:
            of = self.number("b")
            return [self.value(of) for _ in range(self.number("i"))]
        if kind == 12:
            out = {}
            while of := self.number("b"):
                n = self.number("h")
                out[n] = self.value(of)
            return out
        return self.number({2: "b", 6: "h", 8: "i", 10: "q"}[kind])

    def handle(self):
        while self.rfile.read(4):
            name, sequence, args = self.value(11), self.number("i"), self.value(12)
            if name == "get_database" and args[1] in closed:  # MetaException
                body = field(
                    12, 2, field(11, 1, text("java.security.AccessControlException: Permission denied: user=ann, access=READ, inode=/warehouse/hr.db")) + b"\0"
                )
            elif name == "get_database":
                body = field(12, 0, field(11, 1, text(args[1])) + b"\0")
            else:
                body = field(15, 0, texts({"get_all_databases": ["default", "hr", "sales"], "get_all_tables": []}.get(name, [])))
            self.wfile.write(b"\x80\1\0\2" + text(name) + struct.pack(">i", sequence) + body + b"\0")


server = socketserver.ThreadingTCPServer(("127.0.0.1", 0), Metastore)
server.daemon_threads = True
threading.Thread(target=server.serve_forever, daemon=True).start()
tally = Tally()
for what in "all are open", "hr is closed":
    a = ask(DIR + "/wh", "use hive.sales; show tables", "--metastore", f"thrift://127.0.0.1:{server.server_address[1]}")
    tally(a.code == 0, f"hive.sales can be used when {what}", a.error)
    closed.add("hr")
tally.end("metastores can be used")
