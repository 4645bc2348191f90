backend: redis
program: [sh, worker.sh]
env: {REDIS_URL: "{url}"}
load: redis-cli -u {url} RPUSH queue mail
faults: [overtake]
