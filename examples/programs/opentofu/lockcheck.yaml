# yaml-language-server: $schema=../../../docs/program.schema.json
# Needs tofu (from conda-forge) and psql on PATH.
# Finding (1.11.5, fault reset): the advisory lock of the backend pg ends with its connection. tofu apply does not notice,
# stores its state through a new connection, and exits with 0. A local-exec provisioner also goes on while the next run has the
# lock (sigterm and kill-main, 5 of 5 runs each).
backend: postgres
once: true
program: [tofu, "-chdir={dir}/{copy}", apply, -auto-approve, -no-color, -lock-timeout=90s]
env: {PG_CONN_STR: "{url}", PAYLOAD: "{payload}", CHECKPOINT_DISABLE: 1}
setup: |
  mkdir {dir}/A && cp main.tf {dir}/A && touch {dir}/made
  tofu -chdir={dir}/A init
  cp -r {dir}/A {dir}/B
invariant: |
  made=$(wc -l <{dir}/made)
  recorded=$(psql "{url}" -Atc "SELECT data FROM terraform_remote_state.states" | grep -oFf {dir}/made | wc -l)
  test "$made" = "$recorded" || { echo "resources made: $made, in the state: $recorded"; exit 1; }
