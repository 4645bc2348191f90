# Needs gitea on PATH, and a user other than root.
# Finding (1.25.5): the second request for a stopwatch should get 409. Gitea reads and then inserts, without a lock or a unique
# index.
name: gitea
backend: redis
data: postgres
env: {GITEA_WORK_DIR: "{dir}"}
setup: |
  sh configure.sh {data.address} {data.user} {data.password} {url} >{dir}/app.ini
  gitea -c {dir}/app.ini migrate
  gitea -c {dir}/app.ini admin user create --username ada --password for-tests --email ada@example.com --must-change-password=false
program: |
  sh configure.sh {data.address} {data.user} {data.password} {url} >{dir}/{copy}.ini
  exec gitea -c {dir}/{copy}.ini web --port {port1}
prepare: |
  post() { curl -fsS -u ada:for-tests --json "$2" http://127.0.0.1:{port1}/api/v1/$1; }
  post user/repos '{"name": "shop"}' >/dev/null
  post repos/ada/shop/issues '{"title": "first"}' >/dev/null
  post users/ada/tokens '{"name": "test", "scopes": ["all"]}'
header: "Authorization: token $sha1"
request: POST /api/v1/repos/ada/shop/issues/1/stopwatch/start
