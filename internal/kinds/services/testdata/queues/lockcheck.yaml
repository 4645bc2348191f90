name: shop
backend: redis
data: postgres
program: [/usr/bin/python3, ../ordinary/harness.py, serve]
beside: {worker: /usr/bin/python3 ../ordinary/harness.py work}
env: {DB: "{data.url}", BROKER: "{address}", PORT: "{port1}", API: "{api}"}
setup: /usr/bin/python3 ../ordinary/harness.py setup
