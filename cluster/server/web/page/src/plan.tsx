// A plan as rows: an operator each, in the order in which data flows, and beside it the stream, as wide as the cube root of its rows.
import { bytes, duration, short } from "./format";
import { Bar } from "./parts";

export interface Operator {
  name: string;
  stage: string;
  rows: number;
  seconds: number;
  bytes: number;
  memory: number; // the most bytes that it held in one task
  ran: boolean;
  inputs: Operator[];
}

const units: Record<string, number> = { h: 3600, m: 60, s: 1, ms: 1e-3, µs: 1e-6, us: 1e-6, ns: 1e-9 };

/** seconds reads a time as the engine writes it: 2m3.5s. */
export function seconds(text: string): number {
  let sum = 0;
  for (const [, n, unit] of text.matchAll(/([\d.]+)(h|ms|m|µs|us|ns|s)/g)) sum += Number(n) * (units[unit ?? ""] ?? 0);
  return sum;
}

/** flow reads the plan of sys.queries and explain analyze: operators in the order in which data flows. */
export function flow(text: string): Operator[] {
  const roots = new Map<string, Operator>();
  const waits: [Operator, string][] = [];
  let stage = "";
  let above: Operator[] = [];
  for (const line of text.split("\n")) {
    const head = /^stage (\d+): (.*)/.exec(line);
    if (head) {
      stage = head[1] ?? "";
      above = [];
      continue;
    }
    const m = /^((?: {2})+)(.*?)(?: {2}\(rows (\d+), time ([^,)]+)(?:, bytes (\d+))?(?:.*?, memory (\d+))?.*\))?$/.exec(line);
    if (!m || !stage) continue;
    const depth = (m[1]?.length ?? 0) / 2;
    const op: Operator = {
      name: m[2] ?? "", stage, rows: Number(m[3] ?? 0), seconds: seconds(m[4] ?? ""), bytes: Number(m[5] ?? 0), memory: Number(m[6] ?? 0),
      ran: m[3] !== undefined, inputs: [],
    };
    const from = /^Exchange of stage (\d+)/.exec(op.name)?.[1];
    if (from) waits.push([op, from]);
    if (depth === 1) roots.set(stage, op);
    else above[depth - 2]?.inputs.push(op);
    above = [...above.slice(0, depth - 1), op];
  }
  const fed = new Set<Operator>();
  for (const [op, from] of waits) {
    const root = roots.get(from);
    if (!root) continue;
    op.inputs.push(root);
    fed.add(root);
  }
  const out: Operator[] = [];
  const seen = new Set<Operator>();
  const visit = (op: Operator) => {
    if (seen.has(op)) return;
    seen.add(op);
    op.inputs.forEach(visit);
    out.push(op);
  };
  for (const root of roots.values()) if (!fed.has(root)) visit(root);
  return out;
}

const step = 56; // pixels of a row
const lane = 30; // pixels between streams that run side by side

export function Plan({ text }: { text: string }) {
  const ops = flow(text);
  if (!ops.length) return <p class="soft">This statement has no plan.</p>;
  const total = ops.reduce((n, o) => n + o.seconds, 0) || 1;
  const slowest = ops.reduce((a, b) => (b.seconds > a.seconds ? b : a));
  const most = Math.max(...ops.map((o) => o.rows), 1);
  const wide = (o: Operator) => Math.max(1, Math.cbrt(o.rows / most) * 22);
  // Streams wait in lanes until their reader's row; a reader goes on in the first lane of its inputs.
  const lanes: (Operator | undefined)[] = [];
  const x = new Map<Operator, number>();
  const place = ops.map((o) => {
    const mine = o.inputs.map((i) => lanes.indexOf(i)).filter((i) => i >= 0);
    for (const i of mine) lanes[i] = undefined;
    const free = lanes.indexOf(undefined);
    const at = mine.length ? Math.min(...mine) : free < 0 ? lanes.length : free;
    lanes[at] = o;
    x.set(o, at);
    return at;
  });
  const width = (Math.max(...place) + 1) * lane + 10;
  const px = (o: Operator) => (x.get(o) ?? 0) * lane + 18;
  return (
    <div class="plan" style={{ paddingLeft: `${width}px` }}>
      <svg width={width} height={ops.length * step} aria-hidden="true">
        {ops.flatMap((o, i) =>
          o.inputs.map((from) => {
            const [a, b, y1, y2] = [px(from), px(o), ops.indexOf(from) * step + 18, i * step + 18];
            const turn = y2 - step * 0.8;
            return <path key={`${i} ${ops.indexOf(from)}`} class={from.ran ? "stream" : "dry"} stroke-width={from.ran ? wide(from) : 1} d={`M${a} ${y1}V${Math.max(turn, y1)}C${a} ${y2 - 8} ${b} ${Math.max(turn, y1)} ${b} ${y2}`} />;
          }),
        )}
        {ops.map((o, i) => <rect key={i} class={o.ran ? "node" : "node wait"} x={px(o) - 5} y={i * step + 13} width={10} height={10} rx={2} />)}
      </svg>
      {ops.map((o, i) => (
        <div key={i} class={o.ran ? "op" : "op soft"}>
          <div class="cut"><b>{o.name}</b><br /><span class="small soft">{o.ran ? `${short(o.rows)} rows${o.bytes ? `, ${bytes(o.bytes)}` : ""}${o.memory ? `, memory ${bytes(o.memory)}` : ""}` : "waits"}, stage {o.stage}</span></div>
          <div>{o.ran && <>{duration(o.seconds)}{o === slowest && <b>, {Math.round((o.seconds / total) * 100)} %</b>}<Bar part={o.seconds / total} /></>}</div>
        </div>
      ))}
    </div>
  );
}
