name: library
backend: postgres
program: [/usr/bin/python3, library.py, runserver, --noreload, "127.0.0.1:{port1}"]
env: {PGHOST: "{host}", PGPORT: "{port}", PGUSER: "{user}", PGPASSWORD: "{password}", PGDATABASE: "{database}"}
setup: /usr/bin/python3 library.py
tests: sh library.sh
ignore: [library_visit, library_book.edits, misspelt]
