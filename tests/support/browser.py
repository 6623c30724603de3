"""Headless Chromium, driven by its DevTools protocol over two pipes. It resolves no name, and reaches only
127.0.0.1."""

import base64
import contextlib
import itertools
import json
import os
import select
import shutil
import signal
import subprocess
import time

import noctua

ANSWER_S = 60
FLAGS = ("--headless", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking",
         "--disable-component-update", "--disable-sync", "--disable-extensions", "--disable-dev-shm-usage",
         "--no-proxy-server", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1", "--hide-scrollbars",
         "--remote-debugging-pipe")
KEYS = {"Tab": {"windowsVirtualKeyCode": 9}, "Enter": {"windowsVirtualKeyCode": 13, "text": "\r"}}


class Browser:
    def __init__(self, directory):
        program = os.environ.get("NOCTUA_CHROMIUM") or shutil.which("chromium")
        assert program, "Chromium isn't installed: run deploy/bootstrap/install page"
        directory.mkdir(parents=True)
        as_root = ("--no-sandbox",) if os.geteuid() == 0 else ()  # Chromium refuses to start otherwise
        # The protocol's pipes are the descriptors 3 and 4. Chromium ends when they close.
        with open(directory / "chromium.log", "wb") as log:
            self.process = subprocess.Popen(
                ["sh", "-c", 'exec "$@" 3<&0 4>&1 </dev/null >&2', "sh", program, *FLAGS, *as_root,
                 f"--user-data-dir={directory}/profile", "about:blank"],
                stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, bufsize=0, start_new_session=True,
                env={"PATH": os.environ["PATH"], "HOME": str(directory)})
        self.numbers = itertools.count(1)
        self.unread = b""
        self.events = []

    def __enter__(self):
        return self

    def __exit__(self, *_):
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.process.pid, signal.SIGKILL)
        self.process.communicate()

    def read(self, end):
        while b"\0" not in self.unread:
            is_ready = select.select([self.process.stdout], [], [], max(0, end - time.monotonic()))[0]
            more = self.process.stdout.read(1 << 20) if is_ready else b""
            assert more, "Chromium has ended, or doesn't answer: see chromium.log"
            self.unread += more
        message, self.unread = self.unread.split(b"\0", 1)
        return json.loads(message)

    def call(self, method, session=None, **parameters):
        request = {"id": next(self.numbers), "method": method, "params": parameters}
        self.process.stdin.write(json.dumps({**request, "sessionId": session} if session else request).encode() + b"\0")
        end = time.monotonic() + ANSWER_S * noctua.PATIENCE
        while (message := self.read(end)).get("id") != request["id"]:
            self.events.append(message)
        assert "error" not in message, (method, message["error"])
        return message["result"]


class Tab:
    def __init__(self, browser, url, headers=None):
        self.browser = browser
        self.target = browser.call("Target.createTarget", url="about:blank")["targetId"]
        self.session = browser.call("Target.attachToTarget", targetId=self.target, flatten=True)["sessionId"]
        for domain in ("Runtime", "Log", "Network"):
            self.call(f"{domain}.enable")
        self.call("Emulation.setFocusEmulationEnabled", enabled=True)
        self.call("Network.setExtraHTTPHeaders", headers=headers or {})
        self.show(1180)
        self.call("Page.navigate", url=url)
        noctua.wait_until(lambda: self.run("location.protocol === 'http:' && document.readyState === 'complete'"),
                          30, f"{url} is loaded")

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.browser.call("Target.closeTarget", targetId=self.target)

    def call(self, method, **parameters):
        return self.browser.call(method, self.session, **parameters)

    def run(self, expression):
        done = self.call("Runtime.evaluate", expression=expression, returnByValue=True, awaitPromise=True)
        assert "exceptionDetails" not in done, done["exceptionDetails"]
        return done["result"].get("value")

    def texts(self, selector):
        """What a reader sees of each element, on one line."""
        found = self.run(f"[...document.querySelectorAll({json.dumps(selector)})].map((e) => e.innerText)")
        return [" ".join(text.split()) for text in found]

    def text(self, selector="body"):
        return " | ".join(self.texts(selector))

    def wait_for(self, selector, *words, seconds=60):
        """The text of the selector's elements, once it has all these words."""
        def has_all():
            text = self.text(selector)
            return text if all(word in text for word in words) else None

        try:
            return noctua.wait_until(has_all, seconds, f"{selector} shows {words}")
        except noctua.TimedOut as error:
            raise noctua.TimedOut(f"{error}; the page shows: {self.text()}; {self.faults()}") from None

    def show(self, width, scheme="light"):
        """Returns when the page is drawn for that window."""
        self.call("Emulation.setDeviceMetricsOverride", width=width, height=800, deviceScaleFactor=1, mobile=False)
        self.call("Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": scheme}])
        noctua.wait_until(lambda: self.run("innerWidth") == width, 30, "the window has its width")
        self.run("dispatchEvent(new Event('resize'))")

    def press(self, key):
        for kind in ("keyDown", "keyUp"):
            self.call("Input.dispatchKeyEvent", type=kind, key=key, code=key, **KEYS[key])

    def picture(self, down_to="body"):
        """A PNG of the page, from its top to the end of that element."""
        width, height = self.run(f"[innerWidth, scrollY + document.querySelector({json.dumps(down_to)})"
                                 ".getBoundingClientRect().bottom + 24]")
        clip = {"x": 0, "y": 0, "width": width, "height": int(height), "scale": 1}
        return base64.b64decode(self.call("Page.captureScreenshot", clip=clip, captureBeyondViewport=True)["data"])

    def events(self, method):
        return [event["params"] for event in self.browser.events
                if event.get("sessionId") == self.session and event.get("method") == method]

    def requests(self):
        """Method and URL of everything that the page has asked for."""
        return {(sent["request"]["method"], sent["request"]["url"])
                for sent in self.events("Network.requestWillBeSent")}

    def faults(self):
        """Uncaught exceptions, and what the browser refused: for example by the Content-Security-Policy."""
        entries = [added["entry"] for added in self.events("Log.entryAdded")]
        return self.events("Runtime.exceptionThrown") + [
            entry for entry in entries if entry["level"] == "error" and entry["source"] != "network"]
