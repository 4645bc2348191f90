<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="lockcheck run" tests="6" failures="2" errors="2" skipped="1" time="1.340">
  <testsuite name="gc-pause" tests="5" failures="2" errors="2" skipped="0" time="1.340">
    <testcase name="redis, unfenced" classname="lockcheck.gc-pause" time="0.268">
      <properties>
        <property name="seed" value="1"></property>
        <property name="folder" value="lockcheck-runs/gc-pause-redis-1"></property>
        <property name="again" value="lockcheck reproduce gc-pause --backend redis --resource unfenced --ttl 200ms --seed 1"></property>
      </properties>
      <failure message="Double holder, data overwritten: A and B both believed for 2.6 ms that they held the lock, and A&#39;s late write replaced B&#39;s." type="violation"><![CDATA[gc-pause on redis, resource unfenced, lease 200ms, seed 1

      ms  client A                 lock service                 client B                    resource
                                      redis                                                 unfenced
     1.2     ├─ acquire ───────────────▶│                          │                           │
     1.7     ┃◀─────────────── granted ─┤                          │                           │
     2.1     ┠─ write "first-of-A" ─────┼──────────────────────────┼──────────────────────────▶│
     2.3     ┃◀─────────────────────────┼──────────────────────────┼──────────────── ACCEPTED ─┤
     2.9     ┃ check: I hold            │                          │                           │
     3.4     ┊ PAUSED                   │                          │                           │
     4.0     ┊ write is queued          │                          │                           │
     4.2     ┊                          │◀─────────────── acquire ─┤                           │
             ┊ 197.0 ms later           │                          │                           │
   201.2     ┊                          ◆ A's lease ends           │                           │
   203.4 ▐   ┊                          ├─ granted ───────────────▶┃                           │
   203.8 ▐   ┊                          │                          ┠─ write "first-of-B" ─────▶│
   204.0 ▐   ┊                          │                          ┃◀─────────────── ACCEPTED ─┤
   204.6 ▐   ┃ RESUMED                  │                          ┃                           │
         ▐   ┠─ write "late-of-A" ──────┼──────────────────────────╂──────────────────────────▶│
   205.3 ▐   ┃◀─────────────────────────┼──────────────────────────╂──────── ACCEPTED (stale) ─┤
   206.0     ┃                          │◀─────────────── release ─┤                           │
   206.3     ┃                          ├─ released ──────────────▶│                           │
   206.8     ├─ release ───────────────▶│                          │                           │
   207.1     │◀──────────────── failed ─┤                          │                           │

         ┃ believes it holds   ┊ paused   ▐ two believe they hold   ◆ earliest end of a lease

Double holder, data overwritten: A and B both believed for 2.6 ms that they held the lock, and A's
late write replaced B's.
A's lease had ended, so the lock service was right to grant the lock again. A did not notice.

Checked   for linearizability by porcupine, which agrees on mutex

Files     lockcheck-runs/gc-pause-redis-1
Reproduce lockcheck reproduce gc-pause --backend redis --resource unfenced --ttl 200ms --seed 1
]]></failure>
    </testcase>
    <testcase name="redis, unfenced (2)" classname="lockcheck.gc-pause" time="0.268">
      <properties>
        <property name="seed" value="1"></property>
        <property name="folder" value="lockcheck-runs/gc-pause-redis-1"></property>
        <property name="again" value="lockcheck reproduce gc-pause --backend redis --resource unfenced --ttl 200ms --seed 1"></property>
      </properties>
      <failure message="not as expected: mutex is held, expected violated" type="not as expected"><![CDATA[not as expected: mutex is held, expected violated

gc-pause on redis, resource unfenced, lease 200ms, seed 1

No violation: 9 operations and 2 grants were checked.

Files     lockcheck-runs/gc-pause-redis-1
Reproduce lockcheck reproduce gc-pause --backend redis --resource unfenced --ttl 200ms --seed 1
]]]]><![CDATA[>  and no XML
]]></failure>
    </testcase>
    <testcase name="redis, fenced, repeat 2" classname="lockcheck.gc-pause" time="0.268">
      <properties>
        <property name="seed" value="1"></property>
        <property name="folder" value="lockcheck-runs/gc-pause-redis-1"></property>
        <property name="again" value="lockcheck reproduce gc-pause --backend redis --resource fenced --ttl 200ms --seed 1"></property>
      </properties>
      <error message="error: redis-server did not start: port 6379 is taken; client A &lt;did&gt; not start &amp; \x1b[31mexited" type="error"><![CDATA[error: redis-server did not start: port 6379 is taken; client A <did> not start & \x1b[31mexited

gc-pause on redis, resource fenced, lease 200ms, seed 1, repeat 2

The run failed: redis-server did not start: port 6379 is taken; client A <did> not start &
\x1b[31mexited

Files     lockcheck-runs/gc-pause-redis-1
Reproduce lockcheck reproduce gc-pause --backend redis --resource fenced --ttl 200ms --seed 1
]]></error>
    </testcase>
    <testcase name="etcd, fenced" classname="lockcheck.gc-pause" time="0.268">
      <properties>
        <property name="seed" value="1"></property>
        <property name="folder" value="lockcheck-runs/gc-pause-etcd-1"></property>
        <property name="again" value="lockcheck reproduce gc-pause --backend etcd --resource fenced --ttl 200ms --seed 1"></property>
      </properties>
      <error message="inconclusive: 100 % of a|b: the fault pause did not take effect" type="inconclusive"><![CDATA[inconclusive: 100 % of a|b: the fault pause did not take effect

gc-pause on etcd, resource fenced, lease 200ms, seed 1

Inconclusive: 100 % of a|b: the fault pause did not take effect

Files     lockcheck-runs/gc-pause-etcd-1
Reproduce lockcheck reproduce gc-pause --backend etcd --resource fenced --ttl 200ms --seed 1
]]></error>
    </testcase>
    <testcase name="etcd, fenced (2)" classname="lockcheck.gc-pause" time="0.268">
      <properties>
        <property name="seed" value="1"></property>
        <property name="folder" value="lockcheck-runs/gc-pause-etcd-1"></property>
        <property name="again" value="lockcheck reproduce gc-pause --backend etcd --resource fenced --ttl 200ms --seed 1"></property>
      </properties>
    </testcase>
  </testsuite>
  <testsuite name="left out" tests="1" failures="0" errors="0" skipped="1" time="0.000">
    <testcase name="backend postgres-session" classname="lockcheck.left out" time="0.000">
      <skipped message="no program postgres #1 was found"><![CDATA[no program postgres #1 was found]]></skipped>
    </testcase>
  </testsuite>
</testsuites>
