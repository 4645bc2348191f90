manual: https://kazoo.readthedocs.io/en/latest/api/recipe/lock.html
ecosystem: pypi
package: kazoo
version: 2.11.0
since: 2.5.0
adapter: [kazoo_locks.py]
hooks: [kazoo.recipe.lock]
backends: [zookeeper]
lease: 10s # the session timeout
variants:
  - {name: block, args: [block], summary: "with lock:, which waits without a limit"}
older:
  - {below: 2.10.0, with: [six@1.17.0]}
locks:
  - name: kazoo
    summary: kazoo's Lock
    args: [lock]
    expected:
      - property: liveness
        cause: never freed
        calls: ["acquire: delete"]
        kind: defect
        why: A refused contender does not repeat a delete that was lost, so its node blocks all others for as long as its session lives.
        source: kazoo/recipe/lock.py, Lock._best_effort_cleanup
  - name: kazoo-read-write
    summary: kazoo's ReadLock and WriteLock
    args: [read-write]
    expected:
      - property: liveness
        cause: never freed
        calls: ["acquire: delete", "shared acquire: delete"]
        kind: defect
        why: A refused contender does not repeat a delete that was lost, so its node blocks all others for as long as its session lives.
        source: kazoo/recipe/lock.py, Lock._best_effort_cleanup
  - name: kazoo-semaphore
    summary: kazoo's Semaphore, with two leases
    args: [semaphore]
    expected:
      - property: liveness
        cause: never freed
        calls: ["acquire: delete"]
        may-occur: true
        kind: defect
        why: A refused contender does not repeat a delete that was lost, so its node blocks all others for as long as its session lives.
        source: kazoo/recipe/lock.py, Lock._best_effort_cleanup
