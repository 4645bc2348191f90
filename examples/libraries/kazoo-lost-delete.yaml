# lockcheck run kazoo-lost-delete.yaml --library kazoo --nodes 1
name: kazoo-lost-delete
summary: A refused contender's delete is lost, and its node keeps everybody out
clients: [A, B, C]
ttl: 3s
moves:
  - {client: A, move: try}
  - {client: B, move: try, fault: reset, to: servers, command: delete}
