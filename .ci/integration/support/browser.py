"""Headless Chromium, driven over a pipe with the DevTools protocol. No driver or package is needed."""

import base64
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from typing import Any, Self

# What Chromium would ask other hosts for by itself stays off.
QUIET = [
    "--headless=new", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking",
    "--disable-component-update", "--disable-sync", "--disable-dev-shm-usage", "--disable-extensions",
]
KEYS = {"Enter": 13, "Tab": 9, "Escape": 27, "Home": 36, "End": 35, "PageDown": 34, "ArrowDown": 40, "ArrowRight": 39, "ArrowLeft": 37, "ArrowUp": 38, "Backspace": 8, ".": 190}
CONTROL, SHIFT = 2, 8  # modifiers of a key event
# A function of the page: it returns the middle of the element that find returns, and until the next click lets the mouse reach nothing else.
AIM = """find => {
    const element = find();
    if (!element) return null;
    window.aiming?.abort();
    window.aiming = new AbortController();
    for (const kind of ['mousedown', 'mouseup', 'click'])
        addEventListener(kind, e => {
            if (!find()?.contains(e.target)) { e.preventDefault(); e.stopImmediatePropagation(); }
            else if (kind === 'click') aiming.abort();
        }, {capture: true, signal: aiming.signal});
    element.scrollIntoView({block: 'nearest'});
    const r = element.getBoundingClientRect();
    return [r.x + r.width / 2, r.y + r.height / 2];
}"""


class Browser:
    """One page, or several in turn. Errors of its scripts, and what its content security policy refuses, are kept in errors."""

    def __init__(self, width: int = 1400, height: int = 860) -> None:
        program = shutil.which("chromium") or shutil.which("chromium-browser") or shutil.which("google-chrome")
        if program is None:
            sys.exit("chromium is not on PATH")
        self.folder = tempfile.TemporaryDirectory(prefix="winnow-browser-", ignore_cleanup_errors=True)
        to_read, self.out = os.pipe()
        self.back, to_write = os.pipe()
        command = [program, *QUIET, f"--window-size={width},{height}", f"--user-data-dir={self.folder.name}", "--remote-debugging-pipe"]
        if os.geteuid() == 0:
            command.append("--no-sandbox")  # it does not start as root without
        # The protocol wants the pipe at descriptors 3 and 4.
        shell = f'exec "$@" 3<&{to_read} 4>&{to_write}'
        self.process = subprocess.Popen(
            ["bash", "-c", shell, "bash", *command], pass_fds=(to_read, to_write), stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL,
            start_new_session=True,
        )
        os.close(to_read)
        os.close(to_write)
        self.buffer = b""
        self.number = 0
        self.session = ""
        self.errors: list[str] = []
        self.requests: list[str] = []
        self.window = (width, height)
        self.tab()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        os.close(self.out)
        os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()
        os.close(self.back)
        self.folder.cleanup()

    def tab(self) -> str:
        """Opens another page, turns to it and gives its session; setting session turns to another one again."""
        self.session = ""
        target = self.call("Target.createTarget", url="about:blank")["targetId"]
        self.session = str(self.call("Target.attachToTarget", targetId=target, flatten=True)["sessionId"])
        for domain in ("Page", "Runtime", "Log", "Network"):
            self.call(f"{domain}.enable")
        self.call("Performance.enable", timeDomain="threadTicks")  # of the processor: other programs do not count
        self.size(*self.window)
        return self.session

    def call(self, method: str, **params: Any) -> dict[str, Any]:
        self.number += 1
        message: dict[str, Any] = {"id": self.number, "method": method, "params": params}
        if self.session:
            message["sessionId"] = self.session
        os.write(self.out, json.dumps(message).encode() + b"\0")
        while True:
            answer = self.next()
            if answer.get("id") == self.number:
                if "error" in answer:
                    raise RuntimeError(f"{method}: {answer['error']['message']}")
                result: dict[str, Any] = answer["result"]
                return result

    def next(self) -> dict[str, Any]:
        while b"\0" not in self.buffer:
            part = os.read(self.back, 1 << 20)
            if not part:
                raise RuntimeError("the browser has ended")
            self.buffer += part
        text, self.buffer = self.buffer.split(b"\0", 1)
        message: dict[str, Any] = json.loads(text)
        params = message.get("params", {})
        match message.get("method"):
            case "Runtime.exceptionThrown":
                details = params["exceptionDetails"]
                self.errors.append(details.get("exception", {}).get("description", details["text"]))
            case "Log.entryAdded" if params["entry"]["level"] == "error":
                self.errors.append(params["entry"]["text"] + " " + params["entry"].get("url", ""))
            case "Network.requestWillBeSent":
                self.requests.append(params["request"]["url"])
            case "Page.javascriptDialogOpening":
                self.errors.append("a dialog was opened: " + params["message"])
        return message

    def allow_clipboard(self, origin: str) -> None:
        session, self.session = self.session, ""
        self.call("Browser.grantPermissions", origin=origin, permissions=["clipboardReadWrite", "clipboardSanitizedWrite"])
        self.session = session

    def download_to(self, folder: Path) -> None:
        session, self.session = self.session, ""
        self.call("Browser.setDownloadBehavior", behavior="allow", downloadPath=str(folder))
        self.session = session

    def size(self, width: int, height: int) -> None:
        self.call("Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=1, mobile=False)

    def dark(self, on: bool) -> None:
        self.call("Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": "dark" if on else "light"}])

    def open(self, url: str) -> None:
        self.call("Page.navigate", url=url)

    def run(self, script: str) -> Any:
        """Gives the value of an expression in the page."""
        answer = self.call("Runtime.evaluate", expression=script, returnByValue=True, awaitPromise=True)
        if "exceptionDetails" in answer:
            raise RuntimeError(f"{script[:200]}: {answer['exceptionDetails'].get('exception', {}).get('description')}")
        return answer["result"].get("value")

    def wait(self, script: str, seconds: float = 60) -> Any:
        """Waits until an expression is true, and gives its value."""
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            try:
                if value := self.run(script):
                    return value
            except RuntimeError:
                pass  # the page is changing
            time.sleep(0.03)
        raise AssertionError(f"not within {seconds} s: {script[:300]}\nthe page: {self.run('document.body.innerText.slice(0, 1500)')}")

    def click(self, selector: str, text: str = "") -> None:
        """Clicks with the mouse on the first element in sight that has the text. Like a person, it aims again if the element has moved meanwhile."""
        find = f"""[...document.querySelectorAll({json.dumps(selector)})].filter(e => e.getClientRects().length && e.textContent.includes({json.dumps(text)}))[0]"""
        end = time.monotonic() + 60
        while time.monotonic() < end:
            x, y = self.wait(f"({AIM})(() => {find})")
            for kind in ("mousePressed", "mouseReleased"):
                self.call("Input.dispatchMouseEvent", type=kind, x=x, y=y, button="left", clickCount=1)
            if self.run("window.aiming?.signal.aborted"):
                return
            time.sleep(0.1)
        raise AssertionError(f"no click reaches {selector} {text}")

    def point(self, selector: str, x: float, y: float = 0.5) -> tuple[float, float]:
        """Moves the mouse to a place in an element, given as parts of its width and height."""
        left, top, width, height = self.wait(f"(r => r && [r.x, r.y, r.width, r.height])(document.querySelector({json.dumps(selector)})?.getBoundingClientRect())")
        at = (left + x * width, top + y * height)
        self.call("Input.dispatchMouseEvent", type="mouseMoved", x=at[0], y=at[1])
        return at

    def drag(self, selector: str, start: float, end: float) -> None:
        """Drags the mouse across an element, between two parts of its width."""
        x, y = self.point(selector, start)
        self.call("Input.dispatchMouseEvent", type="mousePressed", x=x, y=y, button="left", clickCount=1)
        x, y = self.point(selector, end)
        self.call("Input.dispatchMouseEvent", type="mouseReleased", x=x, y=y, button="left", clickCount=1)

    def texts(self, selector: str) -> list[str]:
        """Waits until the selector finds elements, and gives their texts."""
        return list(self.wait(f"(l => l.length && l)([...document.querySelectorAll({json.dumps(selector)})].map(e => e.textContent))"))

    def key(self, name: str, modifiers: int = 0) -> None:
        code = KEYS.get(name) or ord(name.upper())
        text = "\r" if name == "Enter" and not modifiers else ""
        self.call("Input.dispatchKeyEvent", type="keyDown", key=name, windowsVirtualKeyCode=code, modifiers=modifiers, text=text)
        self.call("Input.dispatchKeyEvent", type="keyUp", key=name, windowsVirtualKeyCode=code, modifiers=modifiers)

    def type(self, text: str) -> None:
        for c in text:
            self.call("Input.insertText", text=c)

    def choose(self, label: str, value: str) -> None:
        """Chooses in the list with this label."""
        self.run(
            f"""(() => {{ const e = document.querySelector(`select[aria-label={json.dumps(label)}]`); e.value = {json.dumps(value)};
            e.dispatchEvent(new Event('change', {{bubbles: true}})); }})()"""
        )

    def picture(self, file: Path) -> None:
        file.write_bytes(base64.b64decode(self.call("Page.captureScreenshot", format="png")["data"]))

    def memory(self) -> int:
        """Bytes of the page's heap after a collection."""
        self.call("HeapProfiler.collectGarbage")
        values = {m["name"]: m["value"] for m in self.call("Performance.getMetrics")["metrics"]}
        return int(values["JSHeapUsedSize"])
