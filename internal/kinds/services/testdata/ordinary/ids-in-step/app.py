# A correct worker. Each item has one row in each of two tables, so their ids run in step until two items overlap.
SCHEMA = """CREATE TABLE jobs (page int); CREATE TABLE pages (id serial PRIMARY KEY, number int, diff int);
CREATE TABLE diffs (id serial PRIMARY KEY, number int)"""

def load():
    sql("WITH p AS (INSERT INTO pages (number) SELECT count(*) FROM pages RETURNING id) INSERT INTO jobs TABLE p")

@every(0.2)
def work():
    with tx():
        if page := one("DELETE FROM jobs WHERE page = (SELECT page FROM jobs LIMIT 1 FOR UPDATE SKIP LOCKED) RETURNING page"):
            diff = one("INSERT INTO diffs (number) SELECT number FROM pages WHERE id = %s RETURNING id", page)
            sql("UPDATE pages SET diff = %s WHERE id = %s", diff, page)
