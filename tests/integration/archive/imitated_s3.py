"""As much of S3 as rclone needs for an archive: one bucket in memory, on loopback. It can be slow
and fail, and notes every request."""

import bisect
import contextlib
import hashlib
import http.server
import os
import threading
import time
import urllib.parse

MODIFIED = "2026-01-01T00:00:00.000Z"


class ImitatedS3(http.server.ThreadingHTTPServer):
    request_queue_size = 128

    def __init__(self):
        super().__init__(("127.0.0.1", 0), Request)
        self.objects = {}
        self.requests = []  # the method, or LIST, and the key or prefix
        self.delay_s = 0
        self.fault = lambda method, key: None  # or a status and S3's error code
        self.most_bytes = None  # a download breaks after so many
        self.sent_bytes = 0
        self.lock = threading.Lock()
        self._sorted = []
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()

    def environment(self):
        """Defines the remote `s3`, and leaves the user's own remotes and AWS settings out."""
        kept = {name: value for name, value in os.environ.items()
                if not name.startswith(("AWS_", "RCLONE_"))}
        remote = {"TYPE": "s3", "PROVIDER": "Other", "ENV_AUTH": "false", "REGION": "here",
                  "ENDPOINT": f"http://127.0.0.1:{self.server_address[1]}",
                  "ACCESS_KEY_ID": "kvorum-test", "SECRET_ACCESS_KEY": "hunter2"}
        return {**kept, "RCLONE_CONFIG": os.devnull, "AWS_EC2_METADATA_DISABLED": "true",
                **{f"RCLONE_CONFIG_S3_{name}": value for name, value in remote.items()}}

    def put(self, key, data):
        with self.lock:
            if key not in self.objects:
                bisect.insort(self._sorted, key)
            self.objects[key] = data

    def remove(self, key):
        with self.lock:
            if self.objects.pop(key, None) is not None:
                del self._sorted[bisect.bisect_left(self._sorted, key)]

    def listing(self, prefix, delimiter, marker):
        rows, truncated = [], "true"
        with self.lock:
            while len(rows) < 1000:
                at = bisect.bisect_right(self._sorted, max(marker, prefix))
                if at == len(self._sorted) or not self._sorted[at].startswith(prefix):
                    truncated = "false"
                    break
                marker = self._sorted[at]
                if delimiter and (end := marker.find(delimiter, len(prefix)) + 1):
                    rows.append(f"<CommonPrefixes><Prefix>{marker[:end]}</Prefix></CommonPrefixes>")
                    marker = marker[:end] + "~"
                else:
                    rows.append(f"<Contents><Key>{marker}</Key><Size>{len(self.objects[marker])}"
                                f"</Size><LastModified>{MODIFIED}</LastModified></Contents>")
        return (f"<ListBucketResult><IsTruncated>{truncated}</IsTruncated><NextMarker>{marker}"
                f"</NextMarker>{''.join(rows)}</ListBucketResult>").encode()


class Request(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def log_message(self, *_):
        pass

    def handle(self):
        with contextlib.suppress(ConnectionError):
            super().handle()

    def answer(self, status, body=b"", headers=(), most_bytes=None):
        self.send_response(status)
        for name, value in (("Content-Length", len(body)), *headers):
            self.send_header(name, value)
        self.end_headers()
        if self.command != "HEAD":
            self.server.sent_bytes += self.wfile.write(body[:most_bytes])
            self.close_connection = len(body[:most_bytes]) < len(body)

    def refuse(self, status, code):
        self.answer(status, f"<Error><Code>{code}</Code><Message>No</Message></Error>".encode())

    def serve(self):
        store, url = self.server, urllib.parse.urlsplit(self.path)
        query = dict(urllib.parse.parse_qsl(url.query))
        bucket, _, key = url.path[1:].partition("/")
        method, key = (self.command, key) if key else ("LIST", query.get("prefix", ""))
        size = int(self.headers.get("Content-Length", 0))
        body = self.rfile.read(size)
        store.requests.append((method, key))
        time.sleep(store.delay_s)
        if fault := store.fault(method, key) if bucket == "bucket" else (404, "NoSuchBucket"):
            return self.refuse(*fault)
        if method == "LIST":
            rows = store.listing(key, query.get("delimiter"), query.get("marker", ""))
            return self.answer(200, rows)
        if method == "DELETE":
            store.remove(key)
            return self.answer(204)
        if method == "PUT" and len(body) == size:
            store.put(key, body)
        if (data := store.objects.get(key)) is None:
            return self.refuse(404, "NoSuchKey")
        headers = [("ETag", f'"{hashlib.md5(data).hexdigest()}"'),
                   ("Last-Modified", "Thu, 01 Jan 2026 00:00:00 GMT")]
        if start := int(self.headers.get("Range", "bytes=0-")[6:].partition("-")[0]):
            headers.append(("Content-Range", f"bytes {start}-{len(data) - 1}/{len(data)}"))
        self.answer(206 if start else 200, b"" if method == "PUT" else data[start:], headers,
                    store.most_bytes)

    do_GET = do_HEAD = do_PUT = do_DELETE = serve
