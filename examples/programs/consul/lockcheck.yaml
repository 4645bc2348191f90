# yaml-language-server: $schema=../../../docs/program.schema.json
# Needs consul (from conda-forge) on PATH.
# Finding (1.7.3; faults cut and kill-main): the command runs on when the next copy gets the lock, 45 s after a cut.
server: consul
ttl: 15s # of the session that consul lock makes; it has no flag for it
program: [consul, lock, "-http-addr={address}", -shell=false, job, "{payload}"]
timeout: 90s
