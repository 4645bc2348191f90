-- A schema with the name of the user would come first in the search path of the service.
CREATE SCHEMA lockcheck_log;
CREATE UNLOGGED TABLE lockcheck_log.log (relation oid, count int, place text, line text, fields json,
	own bool DEFAULT (current_setting('lockcheck.own', true) IS NOT NULL));
CREATE FUNCTION lockcheck_log.pause() RETURNS void LANGUAGE sql AS '';

-- The settings make the text of a row the same in every session.
CREATE FUNCTION lockcheck_log.log() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER
SET TimeZone = 'UTC' SET DateStyle = 'ISO' SET IntervalStyle = 'postgres' SET extra_float_digits = 1 SET bytea_output = 'hex' AS $$
BEGIN
	IF TG_OP = 'TRUNCATE' THEN
		PERFORM lockcheck_log.log_all(TG_RELID, -1);
	END IF;
	IF TG_OP IN ('UPDATE', 'DELETE') THEN
		INSERT INTO lockcheck_log.log VALUES (TG_RELID, -1, OLD.ctid, OLD::text, to_json(OLD));
	END IF;
	IF TG_OP IN ('UPDATE', 'INSERT') THEN
		INSERT INTO lockcheck_log.log VALUES (TG_RELID, 1, NEW.ctid, NEW::text, to_json(NEW));
	END IF;
	PERFORM lockcheck_log.pause();
	RETURN NULL;
END $$;

CREATE FUNCTION lockcheck_log.log_all(t regclass, count int) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
	EXECUTE format('INSERT INTO lockcheck_log.log SELECT tableoid, $1, ctid, (r.*)::text, to_json(r.*) FROM ONLY %s r', t) USING count;
END $$;

CREATE FUNCTION lockcheck_log.watch(log_rows bool) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
	t regclass;
BEGIN
	FOR t IN SELECT oid FROM pg_class c
		WHERE relkind = 'r' AND relnamespace::regnamespace::text !~ '^(pg_|information_schema$|lockcheck_log$)'
		AND NOT EXISTS (SELECT FROM pg_trigger WHERE tgrelid = c.oid AND tgname = 'lockcheck_rows')
	LOOP
		EXECUTE format('
			CREATE TRIGGER lockcheck_rows AFTER INSERT OR UPDATE OR DELETE ON %1$s FOR EACH ROW EXECUTE FUNCTION lockcheck_log.log();
			CREATE TRIGGER lockcheck_all BEFORE TRUNCATE ON %1$s EXECUTE FUNCTION lockcheck_log.log();
			ALTER TABLE %1$s ENABLE ALWAYS TRIGGER lockcheck_rows, ENABLE ALWAYS TRIGGER lockcheck_all', t);
		IF log_rows THEN
			PERFORM lockcheck_log.log_all(t, 1);
		END IF;
	END LOOP;
END $$;

-- The large objects as of the mark. Newer ones need no restore, because no restored row refers to them.
CREATE TABLE lockcheck_log.objects (loid oid PRIMARY KEY);
CREATE VIEW lockcheck_log.large_objects AS SELECT l.* FROM pg_largeobject l JOIN lockcheck_log.objects USING (loid);

-- The checksum of all that has data, less what the log has about it. One statement reads both, so writers do not disturb it.
CREATE FUNCTION lockcheck_log.sums() RETURNS TABLE (id oid, title text, shape text, total bigint) LANGUAGE plpgsql
SET TimeZone = 'UTC' SET DateStyle = 'ISO' SET IntervalStyle = 'postgres' SET extra_float_digits = 1 SET bytea_output = 'hex' SET jit = off AS $$
DECLARE
	readable bool;
BEGIN
	FOR id, title, shape, readable IN SELECT oid,
			CASE WHEN relkind = 'm' THEN 'the materialized view ' || oid::regclass WHEN relkind = 'v' THEN 'a large object' ELSE 'the table ' || oid::regclass END,
			(SELECT concat(array_agg((attnum, atttypid, atttypmod) ORDER BY attnum)) FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0), relispopulated
		FROM pg_class c WHERE oid = 'lockcheck_log.large_objects'::regclass
			OR relkind = 'm' OR oid IN (SELECT tgrelid FROM pg_trigger WHERE tgname = 'lockcheck_rows')
	LOOP
		total := 0;
		IF readable THEN
			EXECUTE format('SELECT (SELECT coalesce(sum(hashtext((r.*)::text)), 0) FROM ONLY %s r)
				- (SELECT coalesce(sum(count::bigint * hashtext(line)), 0) FROM lockcheck_log.log WHERE relation = $1)', id::regclass) INTO total USING id;
		END IF;
		RETURN NEXT;
	END LOOP;
END $$;
