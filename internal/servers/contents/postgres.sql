-- A schema with the name of the user would come first in the search path of the service.
DROP SCHEMA IF EXISTS lockcheck_log CASCADE;
CREATE SCHEMA lockcheck_log;
CREATE UNLOGGED TABLE lockcheck_log.log (relation oid, count int, place text, line text, fields json,
	own bool DEFAULT (current_setting('lockcheck.own', true) IS NOT NULL));
CREATE UNLOGGED TABLE lockcheck_log.base (relation int, count int, line text, fields json);
CREATE INDEX ON lockcheck_log.base (relation);
INSERT INTO lockcheck_log.base DEFAULT VALUES;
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

CREATE FUNCTION lockcheck_log.watch(t regclass) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
	old name;
BEGIN
	FOR old IN SELECT tgname FROM pg_trigger WHERE tgrelid = t AND tgname IN ('lockcheck_rows', 'lockcheck_all') LOOP
		EXECUTE format('DROP TRIGGER %I ON %s', old, t);
	END LOOP;
	EXECUTE format('
		CREATE TRIGGER lockcheck_rows AFTER INSERT OR UPDATE OR DELETE ON %1$s FOR EACH ROW EXECUTE FUNCTION lockcheck_log.log();
		CREATE TRIGGER lockcheck_all BEFORE TRUNCATE ON %1$s EXECUTE FUNCTION lockcheck_log.log();
		ALTER TABLE %1$s ENABLE ALWAYS TRIGGER lockcheck_rows, ENABLE ALWAYS TRIGGER lockcheck_all', t);
END $$;

-- A changed definition is logged with the relation 0. If the statement has turned off our triggers, they are turned on again.
CREATE FUNCTION lockcheck_log.log_ddl() RETURNS event_trigger LANGUAGE plpgsql SECURITY DEFINER AS $$
DECLARE
	repair text;
BEGIN
	IF current_setting('lockcheck.own', true) IS NOT NULL OR to_regclass('lockcheck_log.log') IS NULL
		OR (SELECT bool_and(schema_name = 'pg_temp') FROM pg_event_trigger_ddl_commands()) THEN
		RETURN;
	END IF;
	INSERT INTO lockcheck_log.log VALUES (0, 0, '', '');
	FOR repair IN SELECT format('ALTER TABLE %s %s', tgrelid::regclass, string_agg('ENABLE ALWAYS TRIGGER ' || tgname, ', '))
		FROM pg_trigger WHERE tgrelid = ANY (ARRAY(SELECT objid FROM pg_event_trigger_ddl_commands()))
			AND tgname IN ('lockcheck_rows', 'lockcheck_all') AND tgenabled <> 'A' GROUP BY tgrelid
	LOOP
		EXECUTE repair;
	END LOOP;
END $$;
CREATE EVENT TRIGGER lockcheck_ddl ON ddl_command_end EXECUTE FUNCTION lockcheck_log.log_ddl();
ALTER EVENT TRIGGER lockcheck_ddl ENABLE ALWAYS;

-- The large objects as of the mark. Newer ones need no restore, because no restored row refers to them.
CREATE TABLE lockcheck_log.objects (loid oid PRIMARY KEY);
CREATE VIEW lockcheck_log.large_objects AS SELECT l.* FROM pg_largeobject l JOIN lockcheck_log.objects USING (loid);

-- The checksum of all that has data, less what the log has about it. One statement reads both, so writers do not disturb it.
CREATE FUNCTION lockcheck_log.sums() RETURNS TABLE (id oid, title text, total bigint) LANGUAGE plpgsql
SET TimeZone = 'UTC' SET DateStyle = 'ISO' SET IntervalStyle = 'postgres' SET extra_float_digits = 1 SET bytea_output = 'hex' SET jit = off AS $$
DECLARE
	readable bool;
BEGIN
	FOR id, title, readable IN SELECT oid,
			CASE WHEN relkind = 'm' THEN 'the materialized view ' || oid::regclass WHEN relkind = 'v' THEN 'a large object' ELSE 'the table ' || oid::regclass END,
			relispopulated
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
