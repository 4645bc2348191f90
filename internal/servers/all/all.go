// Package all registers every server software, without the embedded servers. It links no
// client library but pgx.
package all

import (
	_ "github.com/lockcheck/lockcheck/internal/servers/etcd"
	_ "github.com/lockcheck/lockcheck/internal/servers/kubernetes"
	_ "github.com/lockcheck/lockcheck/internal/servers/mariadb"
	_ "github.com/lockcheck/lockcheck/internal/servers/nats"
	_ "github.com/lockcheck/lockcheck/internal/servers/pgbouncer"
	_ "github.com/lockcheck/lockcheck/internal/servers/postgres"
	_ "github.com/lockcheck/lockcheck/internal/servers/redis"
	_ "github.com/lockcheck/lockcheck/internal/servers/zookeeper"
)
