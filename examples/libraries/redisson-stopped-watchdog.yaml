# lockcheck run redisson-stopped-watchdog.yaml --library redisson@4.8.0
name: redisson-stopped-watchdog
summary: A release of another lock stops the watchdog, just as an acquire has found it running
clients: [A, B, C, A2, A3]
nodes: {A2: A, A3: A}
ttl: 2s
moves:
  - {move: pause-thread, pause: {during: acquire, before: "org/redisson/renewal/RenewalTask.java:149", meanwhile: release-other}}
