backend: redis
data: postgres
program: [/usr/bin/python3, -B, ../ordinary/harness.py, serve]
env: {REDIS: "{url}", DB: "{data.url}", PORT: "{port1}"}
setup: /usr/bin/python3 -B ../ordinary/harness.py setup
