# lockcheck run redisson-late-answer.yaml --library redisson@4.8.0
name: redisson-late-answer
summary: The late response to a renewal cancels the renewals of the next hold
clients: [A, B, C, A2, A3]
nodes: {A2: A, A3: A}
ttl: 2s
moves:
  - {move: pause-thread, pause: {during: renewal, before: "org/redisson/renewal/LockTask.java:82", meanwhile: release-resume-acquire}}
