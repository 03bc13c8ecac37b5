// Sizes of tables and of folders of their partitions. They are asked for while their rows are in sight, two at a time, and not before the
// page has been there for a moment.
import type { RefObject } from "preact";
import { useEffect, useState } from "preact/hooks";
import { type Estimate, Gone, type KnownTable, get, message } from "./api";
import { seen } from "./parts";

/** Answer is null for what has no size, such as a view, and a text if the size cannot be found out. */
type Answer = Estimate | null | string;

interface Row {
  table: KnownTable;
  folder: string;
  tell: (a: Answer) => void;
}

const calm = 1000; // ms after the first rows are there
const stands = 5 * 60_000; // ms that an answer is shown again
const atOnce = 2;

const known = new Map<string, { answer: Answer; at: number }>();
const inSight = new Set<Row>();
const waiting = new Set<Row>();
let asking = 0;

const loaded = new Promise<unknown>((go) => (document.readyState === "complete" ? go(undefined) : addEventListener("load", go, { once: true })));
let ready: Promise<unknown> | undefined; // begins with the first row in sight

const key = (r: Row) => `${r.table.database}.${r.table.name}/${r.folder}`;

async function ask(r: Row): Promise<Answer> {
  const old = known.get(key(r));
  if (old && Date.now() - old.at < stands) return old.answer;
  const answer = await get<Answer>("ui/view/size", { database: r.table.database, table: r.table.name, folder: r.folder }).catch((e) => {
    if (e instanceof Gone) throw e;
    return message(e);
  });
  known.set(key(r), { answer, at: Date.now() });
  return answer;
}

async function work() {
  asking++;
  ready ??= loaded.then(() => new Promise((go) => setTimeout(go, calm)));
  await ready;
  for (;;) {
    await seen();
    const [r] = waiting;
    if (!r) break;
    waiting.delete(r);
    try {
      r.tell(await ask(r));
    } catch {
      await new Promise((go) => setTimeout(go, 3000)); // the server is gone, as the page says
      if (inSight.has(r)) waiting.add(r);
    }
  }
  asking--;
}

function want(r: Row) {
  waiting.add(r);
  if (asking < atOnce) void work();
}

/** forget asks again for what is in sight: a statement may have written rows. */
export function forget() {
  known.clear();
  for (const r of inSight) want(r);
}

/** useSize gives the size of a table, or of its partitions in a folder, once the element is in sight; undefined until it is known. */
export function useSize(element: RefObject<HTMLElement | null>, table: KnownTable, folder: string, wanted: boolean): Answer | undefined {
  const [answer, setAnswer] = useState<Answer>();
  useEffect(() => {
    if (!wanted || !element.current) return;
    const r = { table, folder, tell: setAnswer };
    const o = new IntersectionObserver((entries) => {
      if (entries.at(-1)?.isIntersecting) {
        inSight.add(r);
        want(r);
      } else {
        inSight.delete(r);
        waiting.delete(r);
      }
    });
    o.observe(element.current);
    return () => {
      o.disconnect();
      inSight.delete(r);
      waiting.delete(r);
    };
  }, [`${table.database}.${table.name}/${folder}`, wanted]);
  return answer;
}
