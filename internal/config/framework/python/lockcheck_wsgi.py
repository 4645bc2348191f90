"""Sends the requests of WSGI test clients to lockcheck, in place of the application in the tests' process.

"lockcheck init flask" wrote this file. Load it before the tests make a request:

    python3 -m pytest -p lockcheck_wsgi

With another runner, import it in the package of the tests. It changes the clients of Flask and Werkzeug.
Give any other client, such as WebTest's, `lockcheck_wsgi.application`. Without lockcheck, it changes nothing.
"""

from __future__ import annotations

import os
from collections.abc import Callable
from http.client import HTTPConnection
from importlib import import_module
from importlib.util import find_spec
from typing import Any
from urllib.parse import quote, urlsplit

# The tests may change their environment later.
BASE_URL = os.environ.get("BASE_URL", "") if "LOCKCHECK_URL" in os.environ else ""
# These describe a connection, and not the request or its answer.
TRANSPORT_HEADERS = {"connection", "keep-alive", "transfer-encoding"}


def application(environ: dict[str, Any], start_response: Callable[..., Any]) -> list[bytes]:
    """A WSGI application that lets a copy of the real one answer."""
    body = environ["wsgi.input"].read(int(environ.get("CONTENT_LENGTH") or 0))
    connection = HTTPConnection(urlsplit(BASE_URL).netloc)
    try:
        connection.request(environ["REQUEST_METHOD"], target_of(environ), body or None, headers_of(environ))
        answer = connection.getresponse()
        content = answer.read()
    finally:
        connection.close()
    headers = [(name, value) for name, value in answer.getheaders() if name.lower() not in TRANSPORT_HEADERS]
    start_response(f"{answer.status} {answer.reason.upper()}", headers)
    return [content]


def target_of(environ: dict[str, Any]) -> str:
    # WSGI keeps bytes as text in Latin-1.
    path = quote(environ.get("SCRIPT_NAME", "") + environ["PATH_INFO"], safe="/:@!$&'()*+,;=", encoding="latin-1")
    query = quote(environ.get("QUERY_STRING", ""), safe="%/:@!$&'()*+,;=?[]", encoding="latin-1")
    return f"{path}?{query}" if query else path


def headers_of(environ: dict[str, Any]) -> dict[str, str]:
    headers = {name[5:].replace("_", "-").title(): value for name, value in environ.items() if name.startswith("HTTP_")}
    if environ.get("CONTENT_TYPE"):
        headers["Content-Type"] = environ["CONTENT_TYPE"]
    return {name: value for name, value in headers.items() if name.lower() not in TRANSPORT_HEADERS}


def divert_werkzeug() -> None:
    """The client of Werkzeug, on which that of Flask builds, calls its application through one function."""
    test: Any = import_module("werkzeug.test")
    run = test.run_wsgi_app

    def run_on_copy(app: Any, *arguments: Any, **options: Any) -> Any:
        # Werkzeug also calls this function to convert a response or an exception, which are WSGI applications too.
        is_response = isinstance(app, Exception) or hasattr(app, "status_code")
        return run(app if is_response else application, *arguments, **options)

    test.run_wsgi_app = run_on_copy


if BASE_URL and find_spec("werkzeug"):
    divert_werkzeug()
