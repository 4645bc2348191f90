"""Each line of the input starts a thread, which counts and prints the result. The tests name lines of this file."""
import sys
import threading

count = 0


def add():
    global count
    before = count
    count = before + 1
    try:
        return int(str(count))
    except ValueError as e:
        raise RuntimeError from e


def unused():
    return count


if __name__ == "__main__":
    print(*sys.argv[1:], flush=True)
    for _ in sys.stdin:
        threading.Thread(target=lambda: print(add(), flush=True), name="a counter").start()
