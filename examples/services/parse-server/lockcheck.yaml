# Run npm install first.
backend: postgres
program: [node_modules/.bin/parse-server, --appId, shop, --masterKey, for-tests, --databaseURI, "{url}", --host, 127.0.0.1, --port, "{port1}"]
env: {PARSE_SERVER_LOGS_FOLDER: "{dir}"}
header: "X-Parse-Application-Id: shop"
prepare: 'POST /parse/users {"username": "first", "password": "for-tests"}'
request:
  - 'POST /parse/users {"username": "ada", "password": "for-tests"}'
  - 'POST /parse/users {"username": "Ada", "password": "for-tests"}'
