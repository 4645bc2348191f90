# The wallet without Docker: go build -o wallet . && lockcheck program local.yaml
backend: redis
data: postgres
program: [./wallet, serve]
env: {LISTEN: "127.0.0.1:{port1}", REDIS_URL: "{url}", DATABASE_URL: "{data.url}"}
setup: ./wallet migrate
request: POST /accounts/42/debit/70
