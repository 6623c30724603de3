"""A service whose health URLs fail a share of their requests. On loopback."""

import http.server
import json
import random
import threading

import noctua


class SickService:
    """`percent[region]` of the requests get a 503."""

    def __init__(self, regions=noctua.ADDRESSES):
        self.percent = dict.fromkeys(regions, 0)
        service = self

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"
            wbufsize = -1  # an answer leaves in one piece

            def do_GET(self):
                body = json.dumps({"region": self.path[1:]}).encode()
                self.send_response(503 if service.fails(self.path[1:]) else 200)
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            def log_message(self, *_):
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.server.handle_error = lambda *_: None  # a probe that has given up
        self.urls = {region: f"http://127.0.0.1:{self.server.server_port}/{region}" for region in self.percent}

    def fails(self, region):
        return random.uniform(0, 100) < self.percent[region]

    def __enter__(self):
        threading.Thread(target=self.server.serve_forever, daemon=True).start()
        return self

    def __exit__(self, *_):
        self.server.shutdown()
        self.server.server_close()

    def spec(self, group, errors, **settings):
        text = group.spec_text(urls=self.urls, **settings)
        return text.replace("        rise: 2\n", f"        rise: 2\n        errors: {errors}\n")
