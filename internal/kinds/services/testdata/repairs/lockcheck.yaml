name: repairs
backend: postgres
program: [/usr/bin/python3, -B, app.py]
env: {PORT: "{port1}", DB: "{url}"}
linger: 200ms
setup: /usr/bin/python3 -B app.py setup
tests: >-
  curl -fsS -X POST $BASE_URL/signup $BASE_URL/welcome $BASE_URL/subscribe $BASE_URL/import $BASE_URL/book
  $BASE_URL/advance $BASE_URL/advance $BASE_URL/debit $BASE_URL/claim
