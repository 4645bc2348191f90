backend: mariadb
program: [/usr/bin/python3, -B, worker.py, run]
env: {DB: "{url}"}
setup: /usr/bin/python3 -B worker.py setup
load: /usr/bin/python3 -B worker.py add
