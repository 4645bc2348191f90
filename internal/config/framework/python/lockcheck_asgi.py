"""Sends the requests of ASGI test clients to lockcheck, in place of the application in the tests' process.

"lockcheck init fastapi" wrote this file. Load it before the tests make a client:

    python3 -m pytest -p lockcheck_asgi

With another runner, import it in the package of the tests. It changes the TestClient of FastAPI and Starlette, and the
ASGITransport of HTTPX. Give any other client `lockcheck_asgi.Forwarder(app)`. Without lockcheck, it changes nothing.
"""

from __future__ import annotations

import os
from collections.abc import Awaitable, Callable
from http.client import HTTPConnection, HTTPResponse
from importlib import import_module
from typing import Any
from urllib.parse import quote, urlsplit

Message = dict[str, Any]
Receive = Callable[[], Awaitable[Message]]
Send = Callable[[Message], Awaitable[None]]

# The tests may change their environment later.
BASE_URL = os.environ.get("BASE_URL", "") if "LOCKCHECK_URL" in os.environ else ""
# These describe a connection, and not the request or its answer.
TRANSPORT_HEADERS = {"connection", "keep-alive", "transfer-encoding"}
# The classes that take an application as their first argument.
CLIENTS = [("starlette.testclient", "TestClient"), ("httpx", "ASGITransport"), ("httpx2", "ASGITransport")]


class Forwarder:
    """An ASGI application that lets a copy of the real one answer HTTP. The lifespan and WebSockets stay in this process."""

    def __init__(self, app: Any) -> None:
        self.app = app

    def __getattr__(self, name: str) -> Any:
        """Tests use the application through their client, as in client.app.state."""
        return getattr(self.app, name)

    async def __call__(self, scope: Message, receive: Receive, send: Send) -> None:
        if scope["type"] != "http":
            await self.app(scope, receive, send)
            return
        # The call blocks, so it works with any event loop. lockcheck records one request at a time anyway.
        answer, content = ask_copy(scope, await body_of(receive))
        headers = [
            (name.lower().encode("latin-1"), value.encode("latin-1"))
            for name, value in answer.getheaders()
            if name.lower() not in TRANSPORT_HEADERS
        ]
        await send({"type": "http.response.start", "status": answer.status, "headers": headers})
        await send({"type": "http.response.body", "body": content})


async def body_of(receive: Receive) -> bytes:
    body = b""
    while True:
        message = await receive()
        body += bytes(message.get("body", b""))
        if not message.get("more_body"):
            return body


def ask_copy(scope: Message, body: bytes) -> tuple[HTTPResponse, bytes]:
    # Some clients leave the query in raw_path.
    path = (scope.get("raw_path") or quote(scope["path"]).encode()).partition(b"?")[0]
    target = b"?".join(filter(None, [path, scope.get("query_string")])).decode("latin-1")
    connection = HTTPConnection(urlsplit(BASE_URL).netloc)
    try:
        connection.putrequest(scope["method"], target, skip_host=True, skip_accept_encoding=True)
        for name, value in scope["headers"]:
            if name.decode("latin-1").lower() not in TRANSPORT_HEADERS | {"content-length"}:
                connection.putheader(name, value)
        connection.putheader("Content-Length", str(len(body)))
        connection.endheaders(body)
        answer = connection.getresponse()
        return answer, answer.read()
    finally:
        connection.close()


def divert(client: Any) -> None:
    """Lets a class of clients wrap its application."""
    create = client.__init__

    def create_diverted(self: Any, app: Any, *arguments: Any, **options: Any) -> None:
        create(self, Forwarder(app), *arguments, **options)

    client.__init__ = create_diverted


if BASE_URL:
    for module, class_name in CLIENTS:
        try:
            divert(getattr(import_module(module), class_name))
        except (ImportError, RuntimeError):  # Starlette raises the second if HTTPX is missing
            continue
