backend: postgres
program: exec /usr/bin/python3 "$SCRIPT" run "{url}" ${TWIN:-}
setup: /usr/bin/python3 "$SCRIPT" setup
