"""lockcheck's client protocol for lock libraries in Python.

Copy this file next to your adapter. It needs nothing but the standard library.
See https://github.com/lockcheck/lockcheck/blob/main/docs/client-protocol.md.
"""

from __future__ import annotations

import contextvars, gc, json, os, queue, socket, sys, threading, time

TYPE_CHECKING = False  # importing typing would slow down the start of every client
if TYPE_CHECKING:
    import asyncio
    from typing import Any, Callable, Coroutine, NoReturn, TypeVar

    Message = dict[str, Any]
    Answer = Callable[[Message], Coroutine[Any, Any, None]]
    T = TypeVar("T")


class Busy(Exception):
    """Another client holds the lock, so it was certainly not granted."""


class NotHeld(Exception):
    """The client did not hold the lock (any more)."""


class Rejected(Exception):
    """The resource certainly did not apply the request."""


class Caller:
    """The thread or task that serves an actor."""

    def __init__(self, actor: str | None = None) -> None:
        self.actor = actor
        self.tried = 0.0  # when the last attempt of its acquire began
        self.objects: dict[str, Any] = {}  # what it keeps, by key, the oldest first
        callers.append(self)


class Current:
    """Stands for the Caller of the thread or task that uses it."""

    def __getattr__(self, name: str) -> Any:
        return getattr(caller.get(), name)

    def __setattr__(self, name: str, value: object) -> None:
        setattr(caller.get(), name, value)


class Hold:
    """What an actor has acquired and not yet released."""

    token: int | None = None
    depth = 0  # more than 1 only if the lock is re-entrant
    told = False  # of its loss


answers, sending = sys.stdout, threading.Lock()
sys.stdout = sys.stderr  # a stray print must not look like an answer
callers: list[Caller] = []  # what they keep must outlive their threads, as a program's global variables do
caller = contextvars.ContextVar("caller", default=Caller())
current = Current()
holds: dict[tuple[str | None, str], Hold] = {}  # by actor and key
inboxes: dict[str | None, Any] = {}  # queues of requests, by actor; None in a queue ends its actor
served: Any = None  # the adapter, which must outlive the main thread
loop: asyncio.AbstractEventLoop | None = None  # if the adapter's methods are coroutines


def send(message: Message) -> None:
    with sending:
        answers.write(json.dumps(message) + "\n")
        answers.flush()


def actor() -> str | None:
    """Returns the actor whose request this thread or task serves, or None without "actors"."""
    return caller.get().actor


def keep(key: str, value: T) -> T:
    """Keeps the library's object for this actor and key, and returns it. The object stays while the actor holds
    the key, or while it is among the last few others. So a second release can reach it, and nothing leaks."""
    objects, name = current.objects, current.actor
    objects.pop(key, None)
    idle = [k for k in objects if (name, k) not in holds]
    for k in idle[:-8]:
        del objects[k]
    objects[key] = value
    return value


def kept(key: str) -> Any:
    """Returns what this actor has given to keep, or raises NotHeld."""
    if key not in current.objects:
        raise NotHeld("never acquired")
    return current.objects[key]


def reuse(key: str, make: Callable[[], T]) -> T:
    """Returns the object that this actor keeps for key. If there is none, it keeps a new one from make."""
    return keep(key, current.objects[key] if key in current.objects else make())


def lost(key: str, actor: str | None = None) -> None:
    """Says that the library has told the client of the loss of its lock. Call it once for
    each grant, from any thread, and name the capability "lost".

    With "actors", pass what actor() returned during the acquire. Otherwise the notice is for
    the actor of this thread or task or, from a thread of the library, for all that hold key.
    """
    actor = actor or current.actor
    if actor or not any(inboxes.copy()):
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


def report_task_crash(loop: asyncio.AbstractEventLoop, context: Message) -> None:
    """Reports an exception that has ended a task of the library, and that nobody has looked at."""
    import asyncio

    e = context.get("exception")
    if e is not None and isinstance(context.get("future"), asyncio.Task):
        send({"f": "crashed", "thrown": thrown(e), "error": repr(e)})
    loop.default_exception_handler(context)


def measure(last: bool) -> Message:
    """Counts the threads and tasks, and the bytes that were allocated since the experiment began and are still in use."""
    import tracemalloc  # only now, because the import takes long

    if not tracemalloc.is_tracing():
        tracemalloc.start()
    gc.collect()
    footprint = {"threads": threading.active_count(), "memory": tracemalloc.get_traced_memory()[0]}
    if loop:
        footprint["threads"] += len(sys.modules["asyncio"].all_tasks())
    if last:
        tracemalloc.stop()
    return footprint


def main(
    lock: Any, name: str, version: str, capabilities: list[str], permits: int = 0, production_ttl_ms: int | None = None
) -> None:
    """Serves requests on standard input with lock, which has the methods

    open(servers, ttl)         connect: a list of {name, software, url}, seconds
    acquire(key, wait)         take the lock within wait seconds; 0: try once; with "block", math.inf: no limit
    acquire_shared(key, wait)  with "shared": the same for a reader
    release(key)               give it up
    renew(key), check(key)     if capabilities name them
    close()                    optional: shut down; with "shutdown", release all locks

    acquire and renew return a dict with what there is of "token", "lease_ms" and
    "valid_ms", or None. Any exception but Busy and NotHeld means that nobody
    knows whether the operation had an effect.

    With "actors", each actor calls lock from a thread of its own. permits makes the lock a
    semaphore with that many permits. production_ttl_ms is the lease that the lock has in production.

    If acquire is a coroutine, main runs asyncio's event loop, and each actor is a task. Only then can the
    lock have "cancel", which is Task.cancel. Let CancelledError pass, as an application does.
    """
    global served
    served = lock
    uses_tasks = is_coroutine_function(lock.acquire)
    if "cancel" in capabilities and not uses_tasks:
        raise ValueError('Python cannot cancel a thread: remove the capability "cancel", or write acquire with async def')
    hello = {"protocol": 1, "name": name, "version": version, "capabilities": capabilities}
    hello.update(measures=True, ends=True)
    threading.excepthook = report_crash
    if permits:
        hello.update(permits=permits, capabilities=sorted({*capabilities, "semaphore"}))
    if production_ttl_ms is not None:
        hello["production_ttl_ms"] = production_ttl_ms

    async def serve(q: Message) -> Message:
        f, key = q["f"], q.get("key", "")
        mine = current.actor, key
        hold = holds.get(mine) or Hold()
        if f == "open":
            await result(lock.open(q.get("servers", []), q.get("ttl_ms", 0) / 1000))
            return hello
        if f == "acquire":
            acquire = lock.acquire_shared if q.get("mode") == "shared" else lock.acquire
            blocks = q.get("block") and "block" in capabilities
            wait = float("inf") if blocks else q.get("wait_ms", 0) / 1000
            asked = current.tried = time.monotonic()
            grant = dict(await result(acquire(key, wait)) or {})
            if grant.get("lease_ms"):  # must count from the request, not from the last attempt
                grant["lease_ms"] += int((current.tried - asked) * 1000)
            hold = holds[mine] = hold if "reentrant" in capabilities else Hold()
            hold.token, hold.depth, hold.told = grant.get("token", hold.token), hold.depth + 1, False
            return grant
        if f == "renew" and "renew" in capabilities:
            return await result(lock.renew(key)) or {}
        if f == "check" and "check" in capabilities:
            return {"value": await result(lock.check(key))}
        if f == "release":
            try:
                await result(lock.release(key))
            finally:
                hold.depth -= 1
                if hold.depth <= 0:
                    holds.pop(mine, None)
            return {}
        if f == "write":
            await ask_aside("POST", q["url"] if hold.token is None else "%s&token=%d" % (q["url"], hold.token))
            return {} if hold.token is None else {"token": hold.token}
        if f == "read":
            return {"value": await ask_aside("GET", q["url"])}
        if f == "measure":
            return {"value": measure(q.get("last", False))}
        if f == "close":
            if hasattr(lock, "close"):
                await result(lock.close())
            return {}
        if f == "end":
            return {}
        raise NotHeld("cannot " + f)

    async def answer(q: Message) -> None:
        threw_cancellation = False
        try:
            outcome = {"type": "ok", **await serve(q)}
        except (Busy, NotHeld, Rejected) as e:
            outcome = {"type": "fail", "error": str(e) or type(e).__name__}
        except unknown as e:  # such as a timeout or a lost connection: it may have happened
            outcome = {"type": "info", "error": repr(e), "thrown": thrown(e)}
            threw_cancellation = not isinstance(e, Exception)
        if uses_tasks and q.get("cancelled"):
            pending = await forget_cancellation()
            if not pending and not threw_cancellation:
                outcome["swallowed"] = True
        send({"id": q["id"], **outcome})

    unknown: tuple[type[BaseException], ...] = (Exception,)
    if uses_tasks:
        import asyncio  # only now, because the import takes long

        unknown += (asyncio.CancelledError,)
        asyncio.run(serve_tasks(answer))
    else:
        serve_threads(answer)


def is_coroutine_function(f: object) -> bool:
    """Does without inspect, whose import takes long."""
    co_coroutine = 0x80
    return hasattr(f, "__code__") and bool(f.__code__.co_flags & co_coroutine)


async def result(returned: Any) -> Any:
    """Returns the result of one of the adapter's methods."""
    return await returned if loop and hasattr(returned, "__await__") else returned


def exit_now(status: int = 0) -> NoReturn:
    """Exits without waiting for any thread."""
    sys.stderr.flush()
    os._exit(status)


def die(e: BaseException) -> NoReturn:
    """Exits because of an exception that would end only one thread or task, such as that of sys.exit."""
    print(repr(e), file=sys.stderr)
    exit_now(1)


def serve_threads(answer: Answer) -> None:
    """Serves each actor on a thread of its own, and requests without an actor on this one."""

    def answer_now(q: Message) -> None:
        try:
            answer(q).send(None)  # without an event loop, it never suspends
        except StopIteration:
            pass

    def work(name: str) -> None:
        caller.set(Caller(name))
        try:
            while q := inboxes[name].get():
                answer_now(q)
                inboxes[name].task_done()
        except BaseException as e:
            die(e)

    ended = False
    try:
        for line in sys.stdin:
            q = json.loads(line)
            if q["f"] == "cancel":
                continue
            if name := q.get("actor"):
                if name not in inboxes:
                    inboxes[name] = queue.Queue()
                    # It is no daemon, because the library's threads would inherit that.
                    threading.Thread(target=work, args=[name], name=name, daemon=False).start()
                inboxes[name].put(q)
                continue
            for inbox in inboxes.values():  # close comes after the open requests
                inbox.join()
            answer_now(q)
            ended = q["f"] == "end"
            if ended or q["f"] == "close":
                break
    except BaseException as e:
        if inboxes:  # an actor that waits would keep the process alive
            die(e)
        raise
    for inbox in inboxes.values():
        inbox.put(None)
    if inboxes and not ended:
        # The exit is an ordinary one, with its handlers, unless a thread holds it up.
        deadline = threading.Timer(0.1, exit_now)
        deadline.daemon = True
        deadline.start()


async def serve_tasks(answer: Answer) -> None:
    """Serves each actor in a task of its own, and requests without an actor in one more. It returns after "end"."""
    import asyncio

    global loop
    loop = running = asyncio.get_running_loop()
    running.set_exception_handler(report_task_crash)
    tasks: dict[str | None, asyncio.Task[None]] = {}  # by actor
    unanswered: dict[int, Message] = {}  # by id
    begun: set[int] = set()
    ended = asyncio.Event()

    async def serve(q: Message, task: asyncio.Task[None]) -> None:
        if q["f"] == "close":  # it comes after the open requests
            for name in filter(None, inboxes.copy()):
                await inboxes[name].join()
        begun.add(q["id"])
        if q.get("cancelled"):
            task.cancel()
        await answer(q)
        begun.remove(q["id"])
        del unanswered[q["id"]]
        if q["f"] == "close":
            exit_now()
        if q["f"] == "end":
            ended.set()

    async def work(name: str | None) -> None:
        caller.set(Caller(name))
        try:
            while q := await inboxes[name].get():
                await serve(q, tasks[name])
                inboxes[name].task_done()
        except BaseException as e:
            die(e)

    def cancel(q: Message | None) -> None:
        if q is None or q["f"] not in ("acquire", "renew", "check", "release", "close"):
            return
        q["cancelled"] = True
        if q["id"] in begun:
            tasks[q.get("actor")].cancel()

    def dispatch(q: Message) -> None:
        if q["f"] == "cancel":
            return cancel(unanswered.get(q["id"]))
        name = q.get("actor")
        if name not in tasks:
            inboxes[name] = asyncio.Queue()
            tasks[name] = asyncio.create_task(work(name), name=name)
        unanswered[q["id"]] = q
        inboxes[name].put_nowait(q)

    def read() -> None:
        try:
            for line in sys.stdin:
                q = json.loads(line)
                running.call_soon_threadsafe(dispatch, q)
                if q["f"] == "end":
                    return
        except BaseException as e:
            die(e)
        exit_now()

    threading.Thread(target=read, name="requests", daemon=True).start()
    await ended.wait()
    for inbox in inboxes.values():
        inbox.put_nowait(None)
    await asyncio.wait(tasks.values())


async def forget_cancellation() -> bool:
    """Keeps a cancellation of the running task from reaching its next request. Returns whether it was still
    pending, as it is if the library never waited."""
    import asyncio

    task, pending = asyncio.current_task(), False
    try:
        await asyncio.sleep(0)
    except asyncio.CancelledError:
        pending = True
    while sys.version_info >= (3, 11) and task and task.cancelling():
        task.uncancel()
    return pending


async def ask_aside(method: str, url: str) -> str:
    """Is ask, which does not hold up an event loop."""
    if not loop:
        return ask(method, url)
    from concurrent.futures import ThreadPoolExecutor

    with ThreadPoolExecutor(1) as thread:  # a shared pool would let one slow write delay others
        return await loop.run_in_executor(thread, ask, method, url)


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
    locks that cannot wait by themselves. With asyncio, await poll, which awaits each attempt."""
    end = time.monotonic() + wait

    def pause() -> float:
        if time.monotonic() >= end:
            raise Busy("still held by another")
        return delay

    async def poll_in_task() -> Any:
        while True:
            current.tried = time.monotonic()
            if got := await result(attempt()):
                return got
            await sys.modules["asyncio"].sleep(pause())

    if loop and threading.current_thread() is threading.main_thread():
        return poll_in_task()  # type: ignore[return-value]  # T is awaitable too
    while True:
        current.tried = time.monotonic()
        if got := attempt():
            return got
        time.sleep(pause())
