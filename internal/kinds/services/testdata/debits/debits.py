"""Sends N debits, each with a session of its own, and adds their time to the file TIMES. It starts the wallet if it is given one."""

import os
import secrets
import socket
import subprocess
import sys
import time
import urllib.request

url, wallet = os.environ.get("BASE_URL"), None
if len(sys.argv) > 1:
    with socket.create_server(("127.0.0.1", 0)) as free:
        address = free.getsockname()
    url = f"http://{address[0]}:{address[1]}"
    wallet = subprocess.Popen([sys.argv[1], "serve"], env={**os.environ, "LISTEN": url.removeprefix("http://")})
    while socket.socket().connect_ex(address):
        time.sleep(0.01)

began = time.monotonic()
for _ in range(int(os.environ["N"])):
    request = urllib.request.Request(f"{url}/accounts/42/debit/1", b"", {"Cookie": "session=" + secrets.token_hex(16)})
    urllib.request.urlopen(request).close()
with open(os.environ["TIMES"], "a") as times:
    print(time.monotonic() - began, file=times)
if wallet:
    wallet.kill()
