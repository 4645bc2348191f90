-- The name and the definition of each object in the user's schemas. PostgreSQL numbers its own objects below 16384.
WITH relation AS (
	SELECT oid, relkind, replace(oid::regclass::text, '"', '') AS name FROM pg_class
	WHERE oid >= 16384 AND relnamespace::regnamespace::text !~ '^pg_'
)
SELECT 'column ' || name || '.' || attname,
	concat_ws(' ', format_type(atttypid, atttypmod), CASE WHEN attnotnull THEN 'NOT NULL' END, 'DEFAULT ' || pg_get_expr(adbin, adrelid))
FROM relation JOIN pg_attribute ON attrelid = relation.oid LEFT JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum
WHERE relkind IN ('r', 'p') AND attnum > 0 AND NOT attisdropped
UNION ALL SELECT 'index ' || name, concat(CASE WHEN NOT indisvalid THEN 'INVALID ' END, pg_get_indexdef(oid)) FROM relation JOIN pg_index ON indexrelid = oid
UNION ALL SELECT 'view ' || name, concat(pg_get_viewdef(oid)) FROM relation WHERE relkind IN ('v', 'm')
UNION ALL SELECT 'sequence ' || name, '' FROM relation WHERE relkind = 'S'
UNION ALL SELECT 'constraint ' || name || '.' || conname, concat(pg_get_constraintdef(c.oid)) FROM relation JOIN pg_constraint c ON conrelid = relation.oid
UNION ALL SELECT 'trigger ' || name || '.' || tgname, concat(pg_get_triggerdef(t.oid)) FROM relation JOIN pg_trigger t ON tgrelid = relation.oid WHERE NOT tgisinternal
UNION ALL SELECT 'function ' || oid::regprocedure, md5(prosrc) FROM pg_proc WHERE oid >= 16384
UNION ALL SELECT 'type ' || enumtypid::regtype, string_agg(enumlabel, ', ' ORDER BY enumsortorder) FROM pg_enum GROUP BY enumtypid
UNION ALL SELECT 'schema ' || nspname, '' FROM pg_namespace WHERE nspname !~ '^pg_'
