name: shop
backend: redis
data: postgres
program: cd ../queues && exec /usr/bin/python3 ../ordinary/harness.py serve
beside: {worker: cd ../queues && exec /usr/bin/python3 ../ordinary/harness.py work}
env: {DB: "{data.url}", BROKER: "{address}", PORT: "{port1}", API: "{api}", QUEUE: blocking}
setup: cd ../queues && /usr/bin/python3 ../ordinary/harness.py setup
tests: for path in release cancel spend comment; do curl -s -X POST "$BASE_URL/$path"; done
