# lockcheck program worker.yaml
compose: compose.yaml
service: worker
api: mail
load: docker compose exec -T db psql -U postgres -c "INSERT INTO debits (account, amount) VALUES (42, 5)"
