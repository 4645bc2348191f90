# lockcheck program . --request 'POST /narrow'   (or /wide, /accent, /guesses, /attempts)
backend: redis
data: postgres
program: [/usr/bin/python3, -B, app.py]
env: {PORT: "{port1}", REDIS_URL: "{url}", DATABASE_URL: "{data.url}"}
setup: psql -q "{data.url}" -f schema.sql
