"""Runs the tests twice.

The ordinary run is in one process, as always. It shows which tests fail, and which use a test client.
The remote run repeats only the latter, and sends their requests to a copy. A test that fails only there
depends on sharing a process with the views, and is reported as skipped.
"""

from __future__ import annotations

import json
import os
import subprocess
import sys
import tempfile
import unittest
from collections.abc import Generator, Iterator
from importlib.util import find_spec
from typing import Any

from asgiref.sync import sync_to_async
from django.core.handlers.base import BaseHandler
from django.test.client import AsyncClientHandler, ClientHandler
from django.test.runner import DiscoverRunner
from django.urls import Resolver404, resolve

from . import client, database

ORDINARY, REMOTE = "ordinary", "remote"  # each run has a log of its requests
SKIPPED = "skipped"  # the log of the skipped tests
CURRENT = os.environ.get("LOCKCHECK_DJANGO_RUN", "")  # empty outside the tests

running_test = ""


def run_twice() -> int:
    """Repeats this command for each run, and returns the exit status for both."""
    with tempfile.TemporaryDirectory() as folder:
        os.environ["LOCKCHECK_DJANGO_LOGS"] = folder
        status = start(ORDINARY, "running the tests as usual, to find those that use a test client")
        count = len(tests_with_requests())
        if not count:
            print("lockcheck_django: no test has sent a request with Django's test client")
            return status
        remote_status = start(REMOTE, f"running {count} of the tests again, against a replica")
        skipped = {entry["test"] for entry in entries_of(SKIPPED)}
        report_unreached_routes(skipped)
        if skipped:
            print(f"lockcheck note: {len(skipped)} of the tests did not run to their end, because they fail against a replica")
    if status:
        print("lockcheck_django: tests have failed in the first, ordinary run. See the top of tests.log.")
    return status or remote_status


def start(run: str, heading: str) -> int:
    print(f"lockcheck_django: {heading}", flush=True)
    return subprocess.call([sys.executable, "-m", "lockcheck_django", *sys.argv[1:]], env={**os.environ, "LOCKCHECK_DJANGO_RUN": run})


def log_of(name: str) -> str:
    return os.path.join(os.environ["LOCKCHECK_DJANGO_LOGS"], name)


def append(name: str, entry: dict[str, Any]) -> None:
    with open(log_of(name), "a") as log:
        print(json.dumps(entry), file=log)


def entries_of(name: str) -> list[dict[str, Any]]:
    if not os.path.exists(log_of(name)):
        return []
    with open(log_of(name)) as log:
        return [json.loads(line) for line in log]


def tests_with_requests() -> set[str]:
    return {request["test"] for request in entries_of(ORDINARY)}


def note(request: Any, response: Any) -> None:
    try:
        route = resolve(request.path_info).route
    except Resolver404:
        route = getattr(request.resolver_match, "route", "")  # middleware may have chosen other URLs
    may_write = request.method not in client.SAFE_METHODS and response.status_code < 400
    entry = {"test": running_test, "method": request.method, "route": route, "path": request.get_full_path(), "may_write": may_write}
    append(CURRENT, entry)


def writes_of(run: str) -> list[dict[str, Any]]:
    return [request for request in entries_of(run) if request["may_write"]]


def route_of(request: dict[str, Any]) -> tuple[str, str]:
    return request["method"], request["route"]


def report_unreached_routes(skipped: set[str]) -> None:
    """Sends a request that the copy refuses to each route whose tests may have stopped before its work.

    lockcheck then lists the route as not tested, unless another request to the route has changed data.
    """
    reached = {route_of(request): request["path"] for request in writes_of(REMOTE)}
    doubtful = {}
    for request in writes_of(ORDINARY):
        route = route_of(request)
        if route not in reached or request["test"] in skipped:
            doubtful[route] = reached.get(route, request["path"])
    for (method, _), path in doubtful.items():
        print(f"lockcheck_django: a test of {method} {path} works only in the ordinary run")
        client.send(method, path, {"X-Lockcheck-Unreached": "true"})


def prepare(uses_pytest: bool) -> None:
    """Prepares this process for its run."""

    def get_response(handler: Any, request: Any) -> Any:
        response = client.forward(handler, request) if CURRENT == REMOTE else BaseHandler.get_response(handler, request)
        note(request, response)
        return response

    async def get_response_async(handler: Any, request: Any) -> Any:
        if CURRENT == REMOTE:
            return await sync_to_async(get_response)(handler, request)
        response = await BaseHandler.get_response_async(handler, request)
        note(request, response)
        return response

    ClientHandler.get_response = get_response
    AsyncClientHandler.get_response_async = get_response_async
    if CURRENT == REMOTE:
        database.share_with_copies()
        client.keep_old_sessions()
    if not uses_pytest:
        prepare_unittest()


def note_skip(test: str, error: BaseException) -> str:
    """Counts a test that fails only against a copy, and returns the reason to show."""
    append(SKIPPED, {"test": test})
    first_line = str(error).partition("\n")[0][:200]
    return f"fails against a replica: {type(error).__name__}: {first_line}"


def prepare_unittest() -> None:
    run = unittest.TestCase.run
    run_suite = unittest.TestSuite.run
    build_suite = DiscoverRunner.build_suite

    def run_noted(test: unittest.TestCase, result: Any = None) -> Any:
        global running_test
        running_test = test.id()
        return run(test, result)

    def cases(suite: Any) -> Iterator[Any]:
        for test in suite:
            yield from cases(test) if isinstance(test, unittest.TestSuite) else [test]

    def build_smaller_suite(runner: Any, *arguments: Any, **options: Any) -> Any:
        runner.parallel = 1  # further processes would lack this package's changes
        suite = build_suite(runner, *arguments, **options)
        if CURRENT == ORDINARY:
            return suite
        runner.failfast = False
        wanted = tests_with_requests()
        return runner.test_suite(test for test in cases(suite) if test.id() in wanted)

    def run_skipping(suite: unittest.TestSuite, result: Any, *arguments: Any, **options: Any) -> Any:
        """Runs a suite, and reports its failures as skips. It patches the result object, because a custom runner may have its own result class."""

        def skip(test: Any, error: Any) -> None:
            if error:
                reason = note_skip(test.id(), error[1])
                print(f"\nskipped {test.id()}: {reason}", file=sys.__stderr__)
                result.addSkip(test, reason)

        result.addError = result.addFailure = skip
        result.addSubTest = lambda test, _, error: skip(test, error)
        return run_suite(suite, result, *arguments, **options)

    case: Any = unittest.TestCase
    case.run = run_noted
    DiscoverRunner.build_suite = build_smaller_suite
    if CURRENT == REMOTE:
        suite: Any = unittest.TestSuite
        suite.run = run_skipping


def run_pytest(arguments: list[str]) -> int:
    import pytest

    def name_of(nodeid: str) -> str:
        return nodeid.partition("[")[0]  # parameters may differ between the runs

    class Plugin:
        def pytest_runtest_logstart(self, nodeid: str) -> None:
            global running_test
            running_test = name_of(nodeid)

        def pytest_collection_modifyitems(self, items: list[Any]) -> None:
            if CURRENT == REMOTE:
                wanted = tests_with_requests()
                items[:] = [item for item in items if name_of(item.nodeid) in wanted]

        def pytest_runtest_makereport(self, item: Any, call: Any) -> Generator[None, Any, None]:
            report = (yield).get_result()
            if CURRENT == REMOTE and report.failed and call.excinfo:
                report.outcome = "skipped"
                report.longrepr = (str(item.fspath), (item.location[1] or 0) + 1, note_skip(name_of(item.nodeid), call.excinfo.value))

    pytest.hookimpl(hookwrapper=True, tryfirst=True)(Plugin.pytest_runtest_makereport)
    options = ["--maxfail=0", "-rfEs"]
    if find_spec("xdist"):
        options += ["-n0"]  # further processes would lack this package's changes
    if find_spec("pytest_cov"):
        options += ["--no-cov"]  # a part of the tests misses any threshold
    return int(pytest.main([*arguments, *options], plugins=[Plugin()]))
