backend: redis
program: [python3, seats.py, "{host}", "{port}"]
env: {PORT: "{port1}"}
setup: redis-cli -u {url} SET seats 1
prepare: echo guest=ada
header: "X-Guest: $guest"
request:
  - POST /bookings
ignore: [visits]
faults: [overtake]
