backend: postgres
program: [/usr/bin/python3, -B, app.py]
env: {PORT: "{port1}", DB: "{url}"}
setup: /usr/bin/python3 -B app.py setup
request: POST /join
