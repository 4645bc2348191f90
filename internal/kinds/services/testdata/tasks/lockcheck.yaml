backend: mariadb
program: [/usr/bin/python3, tasks.py]
env: {DATABASE_URL: "mysql://{user}:{password}@{address}/{database}"}
setup: mariadb -h {host} -P {port} -u {user} -p{password} {database} <schema.sql
load: mariadb -h {host} -P {port} -u {user} -p{password} {database} -e "INSERT INTO tasks (id, datasource, span) VALUES (uuid(), 'clicks', 'day-1')"
ttl: 2s
timeout: 20s
