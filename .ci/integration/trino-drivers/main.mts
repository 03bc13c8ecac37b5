// Does what main.go does, with a driver for Node: main.mjs trino-client|presto-client HOST:PORT
import { readFileSync } from "node:fs";
import presto from "presto-client";
import { BasicAuth, Trino } from "trino-client";

const [driver, address] = process.argv.slice(2);
const session = { catalog: "winnow", schema: "default" };

async function withTrinoClient(sql: string): Promise<unknown[]> {
  const client = Trino.create({ server: `http://${address}`, auth: new BasicAuth("ann"), ...session });
  let rows: unknown[] = [];
  for await (const page of await client.query(sql)) {
    if (page.error) throw page.error;
    rows = rows.concat(page.data ?? []);
  }
  return rows;
}

function withPrestoClient(sql: string): Promise<unknown[]> {
  const [host, port] = address.split(":");
  const client = new presto.Client({ host, port: Number(port), user: "ann", engine: "trino", checkInterval: 5 });
  let rows: unknown[] = [];
  return new Promise((resolve, reject) =>
    client.execute({
      query: sql,
      ...session,
      data: (_, page) => {
        rows = rows.concat(page);
      },
      success: () => resolve(rows),
      error: reject,
    }),
  );
}

const query = driver === "trino-client" ? withTrinoClient : withPrestoClient;
for (const { sql } of JSON.parse(readFileSync(0, "utf8")) as { sql: string }[]) {
  const outcome = await query(sql).then(
    (rows) => ({ rows }),
    (error: Error) => ({ error: error.message }),
  );
  console.log(JSON.stringify(outcome));
}
