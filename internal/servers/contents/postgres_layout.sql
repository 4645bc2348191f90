-- The fields of a Go object for each of the user's objects. PostgreSQL numbers its own objects below 16384.
-- The search path must be empty, so that all names have their schemas.
WITH space AS (
	SELECT * FROM pg_namespace WHERE nspname !~ '^(pg_|information_schema$|lockcheck_log$)'
), relation AS (
	SELECT *, oid::regclass::text AS name FROM pg_class WHERE relnamespace IN (SELECT oid FROM space)
), options AS NOT MATERIALIZED (
	SELECT seqrelid, seqtypid, format('INCREMENT %s MINVALUE %s MAXVALUE %s START %s CACHE %s %s',
		seqincrement, seqmin, seqmax, seqstart, seqcache, CASE WHEN seqcycle THEN 'CYCLE' END) AS list
	FROM pg_sequence
), columns AS (
	SELECT attrelid, string_agg(concat_ws(' ', quote_ident(attname), format_type(atttypid, atttypmod),
		CASE WHEN attcollation NOT IN (0, 100) THEN 'COLLATE ' || (pg_identify_object('pg_collation'::regclass, attcollation, 0)).identity END,
		CASE WHEN attnotnull THEN 'NOT NULL' END,
		CASE WHEN attgenerated <> '' THEN (
			SELECT format('GENERATED ALWAYS AS (%s) %s', pg_get_expr(adbin, adrelid), CASE attgenerated WHEN 's' THEN 'STORED' END)
			FROM pg_attrdef WHERE adrelid = attrelid AND adnum = attnum) END,
		CASE WHEN attidentity <> '' THEN (
			SELECT format('GENERATED %s AS IDENTITY (SEQUENCE NAME %s %s)',
				CASE attidentity WHEN 'a' THEN 'ALWAYS' ELSE 'BY DEFAULT' END, seqrelid::regclass, list)
			FROM options WHERE seqrelid = pg_get_serial_sequence(attrelid::regclass::text, attname)::regclass) END
	), ', ' ORDER BY attnum) AS list
	FROM pg_attribute WHERE attrelid >= 16384 AND attnum > 0 AND NOT attisdropped AND attislocal GROUP BY attrelid
), defined (turn, class, id, home, creation) AS (
	SELECT 0, 'pg_namespace'::regclass, oid, oid, format('CREATE SCHEMA %I', nspname) FROM space
	UNION ALL SELECT 1, 'pg_extension'::regclass, oid, extnamespace,
		format('CREATE EXTENSION %I SCHEMA %s', extname, extnamespace::regnamespace)
	FROM pg_extension
	UNION ALL SELECT 2, 'pg_type'::regclass, t.oid, typnamespace, CASE typtype
		WHEN 'e' THEN format('CREATE TYPE %s AS ENUM (%s)', t.oid::regtype,
			(SELECT string_agg(quote_literal(enumlabel), ', ' ORDER BY enumsortorder) FROM pg_enum WHERE enumtypid = t.oid))
		WHEN 'c' THEN format('CREATE TYPE %s AS (%s)', t.oid::regtype, (SELECT list FROM columns WHERE attrelid = typrelid))
		WHEN 'd' THEN concat_ws(' ', 'CREATE DOMAIN', t.oid::regtype, format_type(typbasetype, typtypmod),
			'COLLATE ' || (pg_identify_object('pg_collation'::regclass, nullif(typcollation, 0), 0)).identity,
			'DEFAULT ' || pg_get_expr(typdefaultbin, 0), CASE WHEN typnotnull THEN 'NOT NULL' END,
			(SELECT string_agg(format('CONSTRAINT %I %s', conname, pg_get_constraintdef(oid)), ' ' ORDER BY conname)
				FROM pg_constraint WHERE contypid = t.oid AND contype = 'c')) END
	FROM pg_type t WHERE oid >= 16384 AND (typtype IN ('e', 'd', 'r') OR typrelid IN (SELECT oid FROM relation WHERE relkind = 'c'))
	UNION ALL SELECT 2, 'pg_collation'::regclass, oid, collnamespace,
		format('CREATE COLLATION %s.%I (PROVIDER = %s, LOCALE = %L, DETERMINISTIC = %s)', collnamespace::regnamespace, collname,
			CASE collprovider WHEN 'i' THEN 'icu' WHEN 'b' THEN 'builtin' ELSE 'libc' END,
			coalesce(to_json(c) ->> 'colllocale', to_json(c) ->> 'colliculocale', collcollate), collisdeterministic::text)
	FROM pg_collation c WHERE oid >= 16384
	UNION ALL SELECT 3, 'pg_proc'::regclass, oid, pronamespace, CASE WHEN prokind <> 'a' THEN pg_get_functiondef(oid) END
	FROM pg_proc WHERE oid >= 16384
	UNION ALL SELECT 3, 'pg_operator'::regclass, oid, oprnamespace, NULL FROM pg_operator WHERE oid >= 16384
	UNION ALL SELECT 3, 'pg_ts_config'::regclass, oid, cfgnamespace, NULL FROM pg_ts_config WHERE oid >= 16384
	UNION ALL SELECT 4, 'pg_class'::regclass, oid, relnamespace, format('CREATE SEQUENCE %s AS %s %s', name, seqtypid::regtype, list)
	FROM relation JOIN options ON seqrelid = oid
	UNION ALL SELECT 5, 'pg_class'::regclass, oid, relnamespace, CASE WHEN relkind <> 'f' THEN concat_ws(' ',
		'CREATE', CASE relpersistence WHEN 'u' THEN 'UNLOGGED' END, 'TABLE', name,
		CASE WHEN relispartition THEN format('PARTITION OF %s %s', parents, pg_get_expr(relpartbound, oid))
			ELSE concat('(', list, ')', ' INHERITS (' || parents || ')') END,
		'PARTITION BY ' || pg_get_partkeydef(oid)) END
	FROM relation LEFT JOIN columns ON attrelid = oid,
		LATERAL (SELECT string_agg(inhparent::regclass::text, ', ' ORDER BY inhseqno) AS parents FROM pg_inherits WHERE inhrelid = oid) i
	WHERE relkind IN ('r', 'p', 'f')
	UNION ALL SELECT 7, 'pg_class'::regclass, oid, relnamespace, replace(pg_get_indexdef(oid), ' ON ONLY ', ' ON ')
	FROM relation WHERE relkind IN ('i', 'I') AND NOT relispartition
	UNION ALL SELECT 9, 'pg_class'::regclass, oid, relnamespace, concat_ws(' ', 'CREATE', CASE relkind WHEN 'm' THEN 'MATERIALIZED' END,
		'VIEW', name, 'WITH (' || array_to_string(reloptions, ', ') || ')', 'AS', pg_get_viewdef(oid))
	FROM relation WHERE relkind IN ('v', 'm')
	UNION ALL SELECT 10, 'pg_trigger'::regclass, t.oid, relnamespace, pg_get_triggerdef(t.oid)
	FROM relation r JOIN pg_trigger t ON tgrelid = r.oid WHERE NOT tgisinternal AND tgname NOT IN ('lockcheck_rows', 'lockcheck_all')
	UNION ALL SELECT 10, 'pg_rewrite'::regclass, w.oid, relnamespace, pg_get_ruledef(w.oid)
	FROM relation r JOIN pg_rewrite w ON ev_class = r.oid WHERE rulename <> '_RETURN'
	UNION ALL SELECT 10, 'pg_policy'::regclass, p.oid, relnamespace, concat_ws(' ', 'CREATE POLICY', quote_ident(polname), 'ON', name,
		CASE WHEN NOT polpermissive THEN 'AS RESTRICTIVE' END,
		'FOR ' || CASE polcmd WHEN 'r' THEN 'SELECT' WHEN 'a' THEN 'INSERT' WHEN 'w' THEN 'UPDATE' WHEN 'd' THEN 'DELETE' END,
		'TO ' || array_to_string(nullif(polroles, '{0}')::regrole[], ', '),
		'USING (' || pg_get_expr(polqual, polrelid) || ')', 'WITH CHECK (' || pg_get_expr(polwithcheck, polrelid) || ')')
	FROM relation r JOIN pg_policy p ON polrelid = r.oid
), independent AS (
	-- The others come and go with an extension, a constraint, a column or a partitioned table.
	SELECT defined.*, type, identity FROM defined, pg_identify_object(class, id, 0)
	WHERE home IN (SELECT oid FROM space) AND (class::oid, id) NOT IN (
		SELECT classid, objid FROM pg_depend WHERE objid >= 16384 AND objsubid = 0 AND deptype IN ('e', 'i', 'P'))
), owned AS (
	SELECT 'SCHEMA' AS kind, quote_ident(nspname) AS name, oid AS home, nspowner AS owner, nspacl AS acl FROM space
	UNION ALL SELECT 'TABLE', name, relnamespace, relowner, relacl FROM relation WHERE relkind IN ('r', 'p', 'v', 'm', 'S')
	UNION ALL SELECT 'ROUTINE', oid::regprocedure::text, pronamespace, proowner, proacl FROM pg_proc
	WHERE oid IN (SELECT id FROM independent WHERE class = 'pg_proc'::regclass)
), object (title, home, turn, creation, removal) AS (
	SELECT type || ' ' || identity, home, turn, creation, format('DROP %s %s CASCADE', type, identity) FROM independent
	UNION ALL SELECT format('default of %s.%I', name, attname), relnamespace, 6,
		format('ALTER TABLE ONLY %s ALTER %I SET DEFAULT %s', name, attname, pg_get_expr(adbin, adrelid)),
		format('ALTER TABLE ONLY %s ALTER %I DROP DEFAULT', name, attname)
	FROM relation r JOIN pg_attrdef ON adrelid = r.oid JOIN pg_attribute ON attrelid = adrelid AND attnum = adnum WHERE attgenerated = ''
	UNION ALL SELECT 'column of the sequence ' || name, relnamespace, 6,
		format('ALTER SEQUENCE %s OWNED BY %s', name, (pg_identify_object(refclassid, refobjid, refobjsubid)).identity), ''
	FROM relation JOIN pg_depend ON classid = 'pg_class'::regclass AND objid = oid WHERE relkind = 'S' AND deptype = 'a'
	UNION ALL SELECT format('constraint %I on %s', conname, name), relnamespace, CASE contype WHEN 'f' THEN 8 ELSE 7 END,
		format('ALTER TABLE %s ADD CONSTRAINT %I %s', name, conname, pg_get_constraintdef(c.oid)),
		format('ALTER TABLE %s DROP CONSTRAINT %I CASCADE', name, conname)
	FROM relation r JOIN pg_constraint c ON conrelid = r.oid WHERE conislocal AND conparentid = 0 AND contype NOT IN ('t', 'n')
	UNION ALL SELECT format('state of the trigger %I on %s', tgname, name), relnamespace, 11,
		format('ALTER TABLE ONLY %s %s TRIGGER %I', name,
			CASE tgenabled WHEN 'D' THEN 'DISABLE' WHEN 'A' THEN 'ENABLE ALWAYS' WHEN 'R' THEN 'ENABLE REPLICA' ELSE 'ENABLE' END, tgname), ''
	FROM relation r JOIN pg_trigger ON tgrelid = r.oid WHERE NOT tgisinternal AND tgname NOT IN ('lockcheck_rows', 'lockcheck_all')
	UNION ALL SELECT 'row security of ' || name, relnamespace, 11,
		format('ALTER TABLE %s ENABLE ROW LEVEL SECURITY, %s FORCE ROW LEVEL SECURITY', name, CASE WHEN NOT relforcerowsecurity THEN 'NO' END),
		format('ALTER TABLE %s DISABLE ROW LEVEL SECURITY', name)
	FROM relation WHERE relrowsecurity
	UNION ALL SELECT 'owner of ' || name, home, 12, format('ALTER %s %s OWNER TO %s', kind, name, owner::regrole), ''
	FROM owned WHERE pg_get_userbyid(owner) <> current_user
	UNION ALL SELECT format('right %s of %s on %s', privilege_type, who, name), home, 13,
		format('GRANT %s ON %s %s TO %s %s', privilege_type, kind, name, who, CASE WHEN is_grantable THEN 'WITH GRANT OPTION' END), ''
	FROM owned, aclexplode(acl), coalesce(nullif(grantee, 0)::regrole::text, 'PUBLIC') who WHERE grantee <> owner
)
SELECT concat('the ', title), 'the schema ' || home::regnamespace, turn, concat(creation), removal FROM object
