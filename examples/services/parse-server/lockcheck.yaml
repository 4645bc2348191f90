# Run npm install first.
# Finding (8.6.94 on PostgreSQL): it signs up both ada and Ada, although it refuses the second name a moment later.
# _validateUserName checks with a query before the insert, and the database refuses only names in the same case.
backend: postgres
program: [node_modules/.bin/parse-server, --appId, shop, --masterKey, for-tests, --databaseURI, "{url}", --host, 127.0.0.1, --port, "{port1}"]
env: {PARSE_SERVER_LOGS_FOLDER: "{dir}"}
header: "X-Parse-Application-Id: shop"
prepare: 'POST /parse/users {"username": "first", "password": "for-tests"}'
request:
  - 'POST /parse/users {"username": "ada", "password": "for-tests"}'
  - 'POST /parse/users {"username": "Ada", "password": "for-tests"}'
