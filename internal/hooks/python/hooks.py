"""Runs a script, or a module after -m, with hooks in the modules that LOCKCHECK_HOOKS names.

This is Python's end of the protocol that link.go describes. It imports little, because a search starts many clients.
"""

from __future__ import annotations

import _thread
import os
import sys

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator
    from types import CodeType

REQUESTS, ANSWERS = 3, 4
TOOL = 4  # of sys.monitoring; debuggers, profilers and coverage use other numbers
CO_OPTIMIZED = 1  # marks the code of a function, as opposed to that of a class or a module

# The first letters of the instructions that may change what other threads see, and of those that belong to an error.
SHARING = ("STORE_ATTR", "STORE_GLOBAL", "STORE_SUBSCR", "DELETE_ATTR", "DELETE_SUBSCR", "BEFORE_WITH", "LOAD_SPECIAL")
FAILING = ("CHECK_EXC_MATCH", "RAISE_VARARGS")


class Hooks:
    def __init__(self, names: list[str]) -> None:
        self.names = names
        self.paths: dict[str, str] = {}  # as lockcheck names them, by the file's own path
        self.executed: set[str] = set()
        self.reported: set[str] = set()
        self.unreported: list[CodeType] = []
        self.watched = False
        self.armed = ""
        self.paused: dict[str, _thread.LockType] = {}  # by thread
        self.guard = _thread.RLock()  # of armed and paused; a finalizer may run hooked lines while its thread has the guard

    def install(self) -> None:
        monitoring = sys.monitoring
        monitoring.use_tool_id(TOOL, "lockcheck")
        monitoring.register_callback(TOOL, monitoring.events.PY_START, self.on_start)
        monitoring.register_callback(TOOL, monitoring.events.LINE, self.on_line)
        monitoring.set_events(TOOL, monitoring.events.PY_START)
        _thread.start_new_thread(self.serve, ())  # the module threading does not count such a thread

    def on_start(self, code: CodeType, offset: int) -> object:
        """Hooks the functions of a named module when it is imported."""
        if code.co_name == "<module>" and os.path.isfile(code.co_filename):
            stem = os.path.splitext(os.path.basename(code.co_filename))[0]
            module = sys._getframe(1).f_globals.get("__name__", "").replace("__main__", stem)
            if any(f"{module}.".startswith(f"{name}.") for name in self.names):
                ending = "/__init__.py" if stem == "__init__" else ".py"
                self.paths[code.co_filename] = module.replace(".", "/").replace(" ", "_") + ending
                for function in functions_in(code):
                    sys.monitoring.set_local_events(TOOL, function, sys.monitoring.events.LINE)
                    self.unreported.append(function)
        return sys.monitoring.DISABLE

    def on_line(self, code: CodeType, number: int) -> None:
        line = f"{self.paths[code.co_filename]}:{number}"
        self.executed.add(line)
        if self.watched:
            self.step(line)

    def step(self, line: str) -> None:
        thread = str(_thread.get_native_id())
        with self.guard:  # so that no answer overtakes the message
            if self.armed not in (line, "*"):
                send(f"at {thread} {line}")
                return
            self.armed = ""
            pause = self.paused[thread] = _thread.allocate_lock()
            pause.acquire()
            send(f"paused {thread} {line} {thread_name()}")
        pause.acquire()

    def serve(self) -> None:
        # A buffered file would hold a lock that the interpreter needs at its exit.
        unread = b""
        while chunk := os.read(REQUESTS, 4096):
            *requests, unread = (unread + chunk).split(b"\n")
            for request in requests:
                verb, _, argument = request.decode().partition(" ")
                self.obey(verb, argument)
                send("done")
        self.obey("rest", "")

    def obey(self, verb: str, argument: str) -> None:
        if verb == "report":
            self.report()
            return
        with self.guard:
            self.watched = verb != "rest"
            if verb in ("arm", "rest"):
                self.armed = argument
            for thread in list(self.paused):
                if verb == "rest" or (verb, argument) == ("resume", thread):
                    self.paused.pop(thread).release()

    def report(self) -> None:
        messages: list[str] = []
        while self.unreported:
            function = self.unreported.pop()
            messages.extend(describe(function, self.paths[function.co_filename]))
        new = self.executed.copy() - self.reported
        self.reported |= new
        for message in messages + [f"ran {line}" for line in new]:
            send(message)


def thread_name() -> str:
    threading = sys.modules.get("threading")
    return " ".join(threading.current_thread().name.split()) if threading else "main"


def functions_in(code: CodeType) -> Iterator[CodeType]:
    for constant in code.co_consts:
        if isinstance(constant, type(code)):
            # Python evaluates annotations only on demand.
            if constant.co_flags & CO_OPTIMIZED and constant.co_name != "__annotate__":
                yield constant
            yield from functions_in(constant)


def describe(function: CodeType, path: str) -> Iterator[str]:
    """Yields a message "line" for each line of a function's body."""
    import dis

    flags: dict[int, str] = {}
    for instruction in dis.get_instructions(function):
        number = instruction.positions and instruction.positions.lineno
        if not number or number == function.co_firstlineno:
            continue
        flags.setdefault(number, "-")
        if instruction.opname.startswith(SHARING) and function.co_name != "__init__":  # no other thread has a new object
            flags[number] += "s"
        if instruction.opname.startswith(FAILING):
            flags[number] += "e"
    for number, of_line in flags.items():
        yield f"line {path}:{number} {of_line} {function.co_qualname}"


def send(message: str) -> None:
    """A pipe keeps such a short write in one piece."""
    try:
        os.write(ANSWERS, message.encode() + b"\n")
    except BrokenPipeError:
        pass  # lockcheck has gone


def connect() -> None:
    try:
        for pipe in REQUESTS, ANSWERS:
            os.set_inheritable(pipe, False)
    except OSError:
        return  # a launcher has closed them
    if not hasattr(sys, "monitoring"):
        send("unable hooks need Python 3.12 or later")
        return
    Hooks(os.environ["LOCKCHECK_HOOKS"].split(",")).install()
    send("ready threads")


def run(args: list[str]) -> None:
    """Does what Python does with the arguments that follow its options."""
    is_module = args[0] == "-m"
    if sys.path[0] == os.path.dirname(os.path.realpath(__file__)):
        sys.path[0] = os.getcwd() if is_module else os.path.dirname(os.path.realpath(args[0]))
    sys.argv = args[1:] if is_module else args
    if is_module:
        import runpy

        runpy.run_module(args[1], run_name="__main__", alter_sys=True)
        return
    script = sys.modules["__main__"] = type(sys)("__main__")
    script.__file__ = os.path.abspath(args[0])
    with open(args[0], "rb") as source:
        code = compile(source.read(), script.__file__, "exec", dont_inherit=True)
    exec(code, vars(script))  # noqa: S102 - the script is the user's own client


connect()
run(sys.argv[1:])
