# lockcheck run python-redis-lock-first-use.yaml --library python-redis-lock@3.7.0
name: python-redis-lock-first-use
summary: A second thread uses the scripts before the first has registered all of them
clients: [A, B, C, A2]
nodes: {A2: A}
ttl: 2s
moves:
  - {move: pause-thread, pause: {during: first-acquire, before: "redis_lock/__init__.py:190", meanwhile: visit-other}}
