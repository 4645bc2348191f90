"""lockcheck's client protocol for lock libraries in Python.

Copy this file next to your adapter. It needs nothing but the standard library.
See https://github.com/lockcheck/lockcheck/blob/main/docs/client-protocol.md.
"""

from __future__ import annotations

import gc, json, os, queue, socket, sys, threading, time

TYPE_CHECKING = False  # importing typing would slow down the start of every client
if TYPE_CHECKING:
    from typing import Any, Callable, TypeVar

    Message = dict[str, Any]
    T = TypeVar("T")


class Busy(Exception):
    """Another client holds the lock, so it was certainly not granted."""


class NotHeld(Exception):
    """The client did not hold the lock (any more)."""


class Rejected(Exception):
    """The resource certainly did not apply the request."""


class Current(threading.local):
    """The request that a thread serves."""

    actor: str | None = None
    tried = 0.0  # when the last attempt of its acquire began


class Hold:
    """What an actor has acquired and not yet released."""

    token: int | None = None
    depth = 0  # more than 1 only if the lock is re-entrant
    told = False  # of its loss


answers, sending = sys.stdout, threading.Lock()
sys.stdout = sys.stderr  # a stray print must not look like an answer
current = Current()
holds: dict[tuple[str | None, str], Hold] = {}  # by actor and key
inboxes: dict[str, queue.Queue[Message]] = {}  # requests, by actor


def send(message: Message) -> None:
    with sending:
        answers.write(json.dumps(message) + "\n")
        answers.flush()


def actor() -> str | None:
    """Returns the actor whose request this thread serves, or None without "actors"."""
    return current.actor


def lost(key: str, actor: str | None = None) -> None:
    """Says that the library has told the client of the loss of its lock. Call it once for
    each grant, from any thread, and name the capability "lost".

    With "actors", pass what actor() returned during the acquire. Otherwise the notice is for
    the actor of this thread or, from a thread of the library, for all that hold key.
    """
    actor = actor or current.actor
    if actor or not inboxes:
        send({"f": "lost", "key": key, **({"actor": actor} if actor else {})})
        return
    for (holder, k), hold in holds.copy().items():
        if k == key and not hold.told:
            hold.told = True
            send({"f": "lost", "key": key, "actor": holder})


def thrown(e: BaseException) -> Message:
    """Describes an exception by its type, and by its innermost place outside the standard library."""
    standard, at, trace = os.path.dirname(os.__file__), "", e.__traceback__
    while trace:
        path, package = trace.tb_frame.f_code.co_filename, trace.tb_frame.f_globals.get("__package__") or ""
        if "-packages" in path or not (path.startswith((standard, "<")) or path == __file__):
            at = "%s:%d" % (os.path.join(*package.split("."), os.path.basename(path)), trace.tb_lineno)
        trace = trace.tb_next
    kind = type(e)
    module = "" if kind.__module__ in ("builtins", "__main__") else kind.__module__ + "."
    return {"type": module + kind.__qualname__, "at": at}


def report_crash(crash: threading.ExceptHookArgs, log: Callable[..., object] = threading.excepthook) -> None:
    """Reports an exception that has ended a thread of the library."""
    e = crash.exc_value
    if e is not None and not isinstance(e, SystemExit):
        send({"f": "crashed", "thrown": thrown(e), "error": repr(e)})
    log(crash)


def measure(last: bool) -> Message:
    """Counts the threads, and the bytes that were allocated since the experiment began and are still in use."""
    import tracemalloc  # only now, because the import takes long

    if not tracemalloc.is_tracing():
        tracemalloc.start()
    gc.collect()
    footprint = {"threads": threading.active_count(), "memory": tracemalloc.get_traced_memory()[0]}
    if last:
        tracemalloc.stop()
    return footprint


def main(
    lock: Any, name: str, version: str, capabilities: list[str], permits: int = 0, production_ttl_ms: int | None = None
) -> None:
    """Serves requests on standard input with lock, which has the methods

    open(servers, ttl)         connect: a list of {name, software, url}, seconds
    acquire(key, wait)         take the lock within wait seconds; 0: try once
    acquire_shared(key, wait)  with "shared": the same for a reader
    release(key)               give it up
    renew(key), check(key)     if capabilities name them
    close()                    optional: shut down; with "shutdown", release all locks

    acquire and renew return a dict with what there is of "token", "lease_ms" and
    "valid_ms", or None. Any exception but Busy and NotHeld means that nobody
    knows whether the operation had an effect.

    With "actors", each actor calls lock from a thread of its own. permits makes the lock a
    semaphore with that many permits. production_ttl_ms is the lease that the lock has in production.
    """
    hello = {"protocol": 1, "name": name, "version": version, "capabilities": capabilities, "measures": True}
    threading.excepthook = report_crash
    if permits:
        hello.update(permits=permits, capabilities=sorted({*capabilities, "semaphore"}))
    if production_ttl_ms is not None:
        hello["production_ttl_ms"] = production_ttl_ms

    def serve(q: Message) -> Message:
        f, key = q["f"], q.get("key", "")
        mine = current.actor, key
        hold = holds.get(mine) or Hold()
        if f == "open":
            lock.open(q.get("servers", []), q.get("ttl_ms", 0) / 1000)
            return hello
        if f == "acquire":
            acquire = lock.acquire_shared if q.get("mode") == "shared" else lock.acquire
            asked = current.tried = time.monotonic()
            grant = dict(acquire(key, q.get("wait_ms", 0) / 1000) or {})
            if grant.get("lease_ms"):  # must count from the request, not from the last attempt
                grant["lease_ms"] += int((current.tried - asked) * 1000)
            hold = holds[mine] = hold if "reentrant" in capabilities else Hold()
            hold.token, hold.depth, hold.told = grant.get("token", hold.token), hold.depth + 1, False
            return grant
        if f == "renew" and "renew" in capabilities:
            return lock.renew(key) or {}
        if f == "check" and "check" in capabilities:
            return {"value": lock.check(key)}
        if f == "release":
            try:
                lock.release(key)
            finally:
                hold.depth -= 1
                if hold.depth <= 0:
                    holds.pop(mine, None)
            return {}
        if f == "write":
            ask("POST", q["url"] if hold.token is None else "%s&token=%d" % (q["url"], hold.token))
            return {} if hold.token is None else {"token": hold.token}
        if f == "read":
            return {"value": ask("GET", q["url"])}
        if f == "measure":
            return {"value": measure(q.get("last", False))}
        if f == "close":
            if hasattr(lock, "close"):
                lock.close()
            return {}
        raise NotHeld("cannot " + f)

    def answer(q: Message) -> None:
        try:
            result = {"type": "ok", **serve(q)}
        except (Busy, NotHeld, Rejected) as e:
            result = {"type": "fail", "error": str(e) or type(e).__name__}
        except Exception as e:  # such as a timeout or a lost connection: it may have happened
            result = {"type": "info", "error": repr(e), "thrown": thrown(e)}
        send({"id": q["id"], **result})

    for line in sys.stdin:
        q = json.loads(line)
        if "actor" in q:
            if q["actor"] not in inboxes:
                inboxes[q["actor"]] = start_actor(q["actor"], answer)
            inboxes[q["actor"]].put(q)
            continue
        for inbox in inboxes.values():  # close comes after the open requests
            inbox.join()
        answer(q)
        if q["f"] == "close":
            return


def start_actor(name: str, answer: Callable[[Message], None]) -> queue.Queue[Message]:
    """Starts the thread of an actor, and returns the queue for its requests."""
    inbox: queue.Queue[Message] = queue.Queue()

    def work() -> None:
        current.actor = name
        try:
            while True:
                answer(inbox.get())
                inbox.task_done()
        except BaseException as e:  # such as sys.exit, which would end only this thread
            print(repr(e), file=sys.stderr, flush=True)
            os._exit(1)

    threading.Thread(target=work, name=name, daemon=True).start()
    return inbox


def ask(method: str, url: str) -> str:
    """Sends a write or a read to the resource, as the protocol requires. It avoids urllib,
    whose import takes longer than all the rest of the start."""
    _, _, address, path = url.split("/", 3)
    host, port = address.rsplit(":", 1)
    try:
        connection = socket.create_connection((host.strip("[]"), int(port)), timeout=5)
    except ConnectionRefusedError as e:
        raise Rejected(repr(e)) from e
    with connection, connection.makefile("rb") as response:
        # In HTTP/1.0, the body comes in one piece.
        connection.sendall(f"{method} /{path} HTTP/1.0\r\nHost: {address}\r\nContent-Length: 0\r\n\r\n".encode())
        status, length = response.readline().split()[1:2], -1
        while header := response.readline().strip().lower():
            if header.startswith(b"content-length:"):
                length = int(header.split(b":")[1])
        body = response.read(length)
    if status == [b"409"]:
        raise Rejected(body.decode())
    if status != [b"200"] or len(body) < length:
        raise ConnectionError(f"the resource answered {b' '.join([*status, body])!r}")
    return body.decode()


def poll(attempt: Callable[[], T], wait: float, delay: float = 0.01) -> T:
    """Calls attempt until it returns something true or wait seconds passed, for
    locks that cannot wait by themselves."""
    end = time.monotonic() + wait
    while True:
        current.tried = time.monotonic()
        got = attempt()
        if got:
            return got
        if time.monotonic() >= end:
            raise Busy("still held by another")
        time.sleep(delay)
