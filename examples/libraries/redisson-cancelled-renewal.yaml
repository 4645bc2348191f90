# lockcheck run redisson-cancelled-renewal.yaml --library redisson@4.3.1
name: redisson-cancelled-renewal
summary: One thread's unlock cancels the renewal for the next thread
clients: [A, B, C, A2, A3]
nodes: {A2: A, A3: A}
ttl: 2s
moves:
  - {move: pause-thread, pause: {during: release, before: "org/redisson/renewal/RenewalTask.java:108", meanwhile: acquire}}
