backend: redis
data: postgres
program: [/usr/bin/python3, -B, ../harness.py, serve]
env: {REDIS: "{url}", DB: "{data.url}", PORT: "{port1}"}
setup: /usr/bin/python3 -B ../harness.py setup
request: [POST /price/20, POST /price/30]
