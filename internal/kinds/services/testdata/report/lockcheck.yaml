backend: redis
once: true
program: [/usr/bin/python3, report.py, "{url}", "{copy}"]
