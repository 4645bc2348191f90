# yaml-language-server: $schema=../../../docs/program.schema.json
server: consul
ttl: 15s # of the session that consul lock makes; it has no flag for it
program: [consul, lock, "-http-addr={address}", -shell=false, job, "{payload}"]
timeout: 90s
