#!/bin/sh
# A job or a migration. VARIANT chooses it.
sql() { psql -qAt -v ON_ERROR_STOP=1 "$LOCKCHECK_URL" "$@"; }
migrate="SELECT to_regclass('invoices_number_idx') IS NULL AS missing \gset
\if :missing
CREATE INDEX ON invoices (number);
\endif"

case $VARIANT in
index) printf '%s\n' "$migrate" | sql ;;
locked-index) printf '%s\n' "SELECT pg_advisory_lock(1);" "$migrate" | sql ;;
two-steps)
	printf '%s\n' "SELECT pg_advisory_lock(1);" "INSERT INTO invoices (number) SELECT 1 WHERE to_regclass('invoices_number_idx') IS NULL;" "$migrate" | sql
	;;
gives-way) # it fails when it is refused the lock
	sql -1 -c "LOCK invoices NOWAIT" -c "INSERT INTO invoices (number) SELECT count(*) FROM invoices"
	;;
orphan) # its child keeps the session until the main process tells it to end
	mkfifo "$LOCKCHECK_DIR/$$"
	exec 3<>"$LOCKCHECK_DIR/$$"
	sql <&3 >"$LOCKCHECK_DIR/$$.out" &
	echo "SELECT pg_try_advisory_lock(1);" >&3
	until [ -s "$LOCKCHECK_DIR/$$.out" ]; do sleep 0.01; done
	! grep -q t "$LOCKCHECK_DIR/$$.out" || sql -c "INSERT INTO invoices (number) VALUES (1)"
	printf '%s\n' '\q' >&3
	wait
	;;
esac
