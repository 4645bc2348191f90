name: faults
summary: Faults and parameters that no built-in scenario uses
workload: {clients: 2, work: 10ms, for: 6s}
ttl: 5s
nemesis:
  - {fault: bandwidth, on: c1, with: {rate: 500, direction: from}, at: 100ms, for: 200ms}
  - {fault: slicer, on: c2, with: {size: 8, pause: 1ms}, at: 1s, for: 200ms}
  - {fault: flapping, on: c1, with: {period: 100ms, duty: 30}, at: 2s, for: 300ms}
  - {fault: memory, on: c2, with: {limit: 32MB}, at: 3s, for: 200ms}
  - {fault: cpu, on: c1, with: {by: crowd, share: 0.2}, at: 4s, for: 200ms}
