// A lost update in statements that are prepared once, and that do not stand in the source.
import http from "node:http";
import { URL } from "node:url";
import { createRequire } from "node:module";

const pg = createRequire(new URL("../../../../../examples/workers/", import.meta.url))("pg");
const pool = new pg.Pool({ connectionString: process.env.DB });

async function query(name, words, ...values) {
  return (await pool.query({ name, text: words.join(" "), values })).rows;
}

async function topUp() {
  const [team] = await query("read", ["SELECT credit FROM", "teams", "WHERE id = $1"], 1); // top_up reads
  await query("write", ["UPDATE", "teams", "SET credit = $1"], team.credit + 10); // top_up writes
}

http
  .createServer((_, answer) =>
    topUp().then(
      () => answer.end(),
      (error) => {
        console.error(JSON.stringify({ stack: error.stack }));
        answer.writeHead(500).end();
      },
    ),
  )
  .listen(process.env.PORT, "127.0.0.1");
