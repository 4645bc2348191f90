"""A correct service, for `lockcheck run`: under a lock on etcd, it sells the last item in stock.

To test your own service, name it under "program" in lockcheck.yaml, and delete this file.
"""

import base64
import json
import os
import traceback
import urllib.request
import uuid
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any


def post(url: str, headers: dict[str, str], **fields: Any) -> Any:
    with urllib.request.urlopen(urllib.request.Request(url, json.dumps(fields).encode(), headers), timeout=5) as answer:
        return json.load(answer)


def etcd(path: str, **fields: Any) -> Any:
    return post(f"{os.environ['ETCD_URL']}/v3/{path}", {}, **fields)


def encode(value: object) -> str:
    return base64.b64encode(str(value).encode()).decode()


def put(key: str, value: object, lease: int = 0) -> object:
    return {"request_put": {"key": encode(key), "value": encode(value), "lease": lease}}


def lock_has(revision: int) -> object:
    return {"key": encode("lock"), "target": "CREATE", "create_revision": revision}


def send_receipts() -> None:
    """Also sends the receipt of a request that was interrupted. The key makes a second mail harmless."""
    for order in etcd("kv/range", key=encode("orders/"), range_end=encode("orders0")).get("kvs", []):
        post(os.environ["MAIL_URL"] + "/receipts", {"Idempotency-Key": order["key"]}, to=base64.b64decode(order["value"]).decode())


def sell(customer: str) -> int:
    lease = etcd("lease/grant", TTL=3)["ID"]
    try:
        granted = etcd("kv/txn", compare=[lock_has(0)], success=[put("lock", "taken", lease)])
        if not granted.get("succeeded"):
            return 409
        stored = etcd("kv/range", key=encode("stock")).get("kvs")
        stock = int(base64.b64decode(stored[0]["value"])) if stored else 1
        if stock == 0:
            send_receipts()
            return 410
        # The lease may have ended by now, so etcd checks the lock with the write. With mine = [], the item is sold twice.
        mine = [lock_has(granted["header"]["revision"])]
        sale = [put("stock", stock - 1), put(f"orders/{uuid.uuid4()}", customer)]
        if not etcd("kv/txn", compare=mine, success=sale).get("succeeded"):
            return 409
        send_receipts()
        return 201
    finally:
        etcd("lease/revoke", ID=lease)


class Handler(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        order = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        try:
            self.send_response(sell(order["customer"]))
        except OSError:
            traceback.print_exc()  # lockcheck finds the lines of a finding in such traces
            self.send_response(500)
        self.end_headers()


ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Handler).serve_forever()
