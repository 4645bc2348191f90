# What "lockcheck run" tests. Flags override these fields. Paths are relative to this file.

# redis-py's Lock. "lockcheck list libraries" shows the other locks.
library: redis-py@5.2.1
# The servers that lockcheck starts. The adapter runs on: redis, redis-aof-*
# backend: redis
