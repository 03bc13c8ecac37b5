"""Reports reach a mail server by smtps:// and by STARTTLS."""

import socket
import ssl
import subprocess
import threading

from harness import BINARY, DIR, ENV, Tally, begin, end, give_up, must

if subprocess.run(
    [
        "openssl",
        "req",
        "-x509",
        "-newkey",
        "rsa:2048",
        "-nodes",
        "-keyout",
        DIR + "/key",
        "-out",
        DIR + "/cert",
        "-subj",
        "/CN=mail",
        "-addext",
        "subjectAltName=IP:127.0.0.1",
    ],
    capture_output=True,
    check=False,
).returncode:
    give_up("openssl makes no certificate")
tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
tls.load_cert_chain(DIR + "/cert", DIR + "/key")
ENV["SSL_CERT_FILE"] = DIR + "/cert"


def server(implicit):
    listener, mails, notes = socket.create_server(("127.0.0.1", 0)), [], []

    def talk(c):
        c.settimeout(5)
        secure = implicit
        if implicit:
            c = tls.wrap_socket(c, server_side=True)
        f = c.makefile("rb")
        c.sendall(b"220 mail\r\n")
        while line := f.readline():
            word = line.split()[0].upper()
            if word == b"EHLO":
                c.sendall(b"250-mail\r\n250 " + (b"AUTH PLAIN LOGIN" if secure else b"STARTTLS") + b"\r\n")
            elif word == b"STARTTLS":
                c.sendall(b"220 go\r\n")
                c, secure = tls.wrap_socket(c, server_side=True), True
                f = c.makefile("rb")
            elif word == b"DATA":
                c.sendall(b"354 go\r\n")
                mails.append(b"".join(iter(f.readline, b".\r\n")))
                c.sendall(b"250 ok\r\n")
            else:
                c.sendall({b"AUTH": b"235 ok\r\n", b"QUIT": b"221 bye\r\n"}.get(word, b"250 ok\r\n"))

    def serve():
        while True:
            with listener.accept()[0] as c:
                try:
                    talk(c)
                except OSError as e:
                    notes.append(str(e))

    threading.Thread(target=serve, daemon=True).start()
    return listener.getsockname()[1], mails, notes


tally = Tally()
for scheme in "smtp", "smtps":
    port, mails, notes = server(scheme == "smtps")
    wh = f"{DIR}/{scheme}"
    ENV.update(WINNOW_SMTP=f"{scheme}://ann@127.0.0.1:{port}?from=reports@example.org", WINNOW_SMTP_PASSWORD="x")
    must(wh, "create scheduled query r cron '0 0 1 1 *' properties ('notify'='bob@example.org') as select 1 as n; alter scheduled query r execute")
    a = end(begin([BINARY, "report", "run-due", "--warehouse", wh]), 90)
    tally(len(mails) == 1, f"a mail arrives by {scheme}://", (notes, a.error[-150:]))
tally.end("kinds of mail servers get the report")
