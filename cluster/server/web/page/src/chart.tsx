// A chart of two columns: time as a line, categories as bars with the largest first. The y axis starts at 0 with round ticks, and
// the highest point carries its value, so that there is no legend.
import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import { type Column, type Part, get } from "./api";
import { count, short } from "./format";
import { useWidth } from "./parts";
import type { ChartChoice } from "./tabs";

const mostPoints = 5000;
const mostBars = 20;

interface Point {
  x: string;
  y: number;
}

const timed = /^(date|timestamp)/;
const timeNames = /^(ts|time|date|year|month|week|day|hour|minute|second)s?$|_(at|date|time|day|hour)$/i;

/** choice is the chart that a result begins with: the first column that names things, and the first other that counts. */
export function choice(columns: Column[], rows: number): ChartChoice {
  const x = columns.find((c) => timed.test(c.type) || timeNames.test(c.name)) ?? columns.find((c) => !c.number) ?? columns[0];
  const y = columns.find((c) => c.number && c !== x);
  if (!x || !y) return { x: x?.name ?? "", y: "", kind: "none" };
  const line = timed.test(x.type) || timeNames.test(x.name) || x.number;
  return { x: x.name, y: y.name, kind: line ? "line" : rows > mostPoints ? "none" : "bars" };
}

export function Chart(p: { run: string; rows: number; columns: Column[]; chart: ChartChoice; onChange: (c: ChartChoice) => void }) {
  const box = useRef<HTMLDivElement>(null);
  const width = useWidth(box);
  const [points, setPoints] = useState<Point[]>([]);
  const xs = p.columns.findIndex((c) => c.name === p.chart.x);
  const ys = p.columns.findIndex((c) => c.name === p.chart.y);
  useEffect(() => {
    const stop = new AbortController();
    if (xs < 0 || ys < 0 || p.chart.kind === "none") setPoints([]);
    else
      get<Part>(`ui/result/${p.run}/rows`, { from: 0, count: mostPoints, columns: `${xs},${ys}` }, stop.signal).then(
        (part) => setPoints(part.rows.flatMap(([x, y]) => (typeof y === "string" && Number.isFinite(Number(y)) ? [{ x: label(x), y: Number(y) }] : []))),
        () => {}, // the table tells what is wrong
      );
    return () => stop.abort();
  }, [p.run, xs, ys, p.chart.kind, Math.min(p.rows, mostPoints)]);
  const svg = () => box.current?.querySelector("svg");
  const options = (list: Column[]) => list.map((c) => <option key={c.name}>{c.name}</option>);
  const set = (k: keyof ChartChoice) => (e: Event) => p.onChange({ ...p.chart, [k]: (e.target as HTMLSelectElement).value });
  return (
    <section aria-label="Chart">
      <div class="row">
        <select aria-label="Values" value={p.chart.y} onChange={set("y")}>{options(p.columns.filter((c) => c.number))}</select>
        <span>by</span>
        <select aria-label="Along" value={p.chart.x} onChange={set("x")}>{options(p.columns)}</select>
        <span>as</span>
        <select aria-label="Kind" value={p.chart.kind} onChange={set("kind")}><option>line</option><option>bars</option><option>none</option></select>
        <span class="grow" />
        {points.length > 0 && (
          <select aria-label="Save the chart" value="" onChange={(e) => {
            const el = svg();
            const to = e.currentTarget.value;
            e.currentTarget.value = "";
            if (el) void saveChart(el, to, `${p.chart.y}_by_${p.chart.x}`);
          }}>
            <option value="">Save as …</option><option>SVG</option><option>PNG</option>
          </select>
        )}
      </div>
      <div ref={box}>
        {points.length > 0 && (p.chart.kind === "line" ? <Line {...{ points, width }} title={`${p.chart.y} by ${p.chart.x}`} />
          : <Bars {...{ points, width }} title={`${p.chart.y} by ${p.chart.x}`} />)}
      </div>
      {p.rows > mostPoints && points.length > 0 && <p class="small soft">the first {count(mostPoints)} of {count(p.rows)} rows; group by gives the whole</p>}
    </section>
  );
}

const label = (c: unknown) => (c === null || c === undefined ? "NULL" : Array.isArray(c) ? `${c[0]}…` : String(c));
const cut = (s: string, n: number) => (s.length > n ? `${s.slice(0, n - 1)}…` : s);

/** ticks are three to five round values from the lowest, or 0, to the highest. */
export function ticks(low: number, high: number): number[] {
  const span = Math.max(high, 0) - Math.min(low, 0) || 1;
  const size = 10 ** Math.floor(Math.log10(span / 2));
  const step = [1, 2, 2.5, 5, 10].map((q) => q * size).find((q) => span / q <= 4) ?? span;
  const out = [];
  for (let i = Math.floor(Math.min(low, 0) / step); (i - 1) * step < Math.max(high, 0); i++) out.push(i * step);
  return out;
}

const height = 230;

function Line({ points, width, title }: { points: Point[]; width: number; title: string }) {
  const sorted = useMemo(() => {
    const numbers = points.every((p) => p.x !== "" && Number.isFinite(Number(p.x)));
    return [...points].sort((a, b) => (numbers ? Number(a.x) - Number(b.x) : a.x < b.x ? -1 : a.x > b.x ? 1 : 0));
  }, [points]);
  const marks = ticks(sorted.reduce((a, p) => Math.min(a, p.y), 0), sorted.reduce((a, p) => Math.max(a, p.y), 0));
  const [low, high] = [marks[0] ?? 0, marks.at(-1) ?? 1];
  const [left, right, top, bottom] = [54, 14, 30, 22];
  const x = (i: number) => left + (i * (width - left - right)) / Math.max(sorted.length - 1, 1);
  const y = (v: number) => height - bottom - ((v - low) / (high - low || 1)) * (height - top - bottom);
  const most = sorted.reduce((a, p, i) => (p.y > (sorted[a]?.y ?? 0) ? i : a), 0);
  const peak = sorted[most] as Point;
  const far = x(most) > width / 2;
  const names = [...new Set([0, 0.5, 1].map((q) => Math.round(q * (sorted.length - 1))))];
  return (
    <svg width={width} height={height} role="img" aria-label={`${title}; highest ${short(peak.y)} at ${peak.x}`}>
      <text x={0} y={11}>{title}</text>
      {marks.map((v) => <g key={v}><line class={v ? "axis" : "base"} x1={left} x2={width - right} y1={y(v)} y2={y(v)} /><text x={left - 6} y={y(v) + 4} text-anchor="end">{count(v) === "0" && v ? v : short(v)}</text></g>)}
      <path class="data" d={sorted.map((p, i) => `${i ? "L" : "M"}${x(i).toFixed(1)} ${y(p.y).toFixed(1)}`).join("")} />
      <circle class="fill" cx={x(most)} cy={y(peak.y)} r={3} />
      <text class="strong" x={x(most) + (far ? -7 : 7)} y={y(peak.y) - 5} text-anchor={far ? "end" : "start"}>{cut(peak.x, 19)} {count(peak.y)}</text>
      {names.map((i) => <text key={i} x={x(i)} y={height - 5} text-anchor={i === 0 ? "start" : i === sorted.length - 1 ? "end" : "middle"}>{cut(sorted[i]?.x ?? "", Math.floor(width / 20))}</text>)}
    </svg>
  );
}

function Bars({ points, width, title }: { points: Point[]; width: number; title: string }) {
  const sorted = [...points].sort((a, b) => b.y - a.y).slice(0, mostBars);
  const most = Math.max(...sorted.map((p) => Math.abs(p.y)), 0) || 1;
  const names = Math.min(130, width / 3);
  const more = points.length - sorted.length;
  return (
    <svg width={width} height={26 + sorted.length * 19 + (more ? 16 : 0)} role="img" aria-label={`${title}; highest ${short(sorted[0]?.y ?? 0)} at ${sorted[0]?.x}`}>
      <text x={0} y={11}>{title}</text>
      {sorted.map((p, i) => {
        const length = (Math.abs(p.y) / most) * (width - names - 80);
        return (
          <g key={i}>
            <text x={names} y={33 + i * 19} text-anchor="end">{cut(p.x, Math.floor(names / 6.5))}</text>
            <rect class={p.y < 0 ? "minus" : "fill"} x={names + 6} y={23 + i * 19} width={Math.max(length, 1)} height={13} />
            <text x={names + 12 + length} y={33 + i * 19}>{count(p.y)}</text>
          </g>
        );
      })}
      {more > 0 && <text x={names + 6} y={36 + sorted.length * 19}>and {count(more)} smaller</text>}
    </svg>
  );
}

/** saveChart saves the drawing as it looks now: the colours of the style sheet are written into it. */
async function saveChart(svg: SVGSVGElement, kind: string, name: string) {
  const copy = svg.cloneNode(true) as SVGSVGElement;
  const from = svg.querySelectorAll("*");
  copy.querySelectorAll("*").forEach((el, i) => {
    const style = getComputedStyle(from[i] as Element);
    for (const k of ["fill", "stroke", "stroke-width", "font-family", "font-size", "font-weight"]) el.setAttribute(k, style.getPropertyValue(k));
    el.removeAttribute("class");
  });
  copy.setAttribute("xmlns", "http://www.w3.org/2000/svg");
  const paper = document.createElementNS("http://www.w3.org/2000/svg", "rect");
  for (const [k, v] of [["width", "100%"], ["height", "100%"], ["fill", getComputedStyle(document.body).backgroundColor]] as const) paper.setAttribute(k, v);
  copy.prepend(paper);
  const text = new Blob([new XMLSerializer().serializeToString(copy)], { type: "image/svg+xml" });
  if (kind === "SVG") return download(text, `${name}.svg`);
  const [w, h, scale] = [svg.clientWidth, svg.clientHeight, 2];
  const image = new Image(w * scale, h * scale);
  const url = URL.createObjectURL(text);
  image.src = url;
  await image.decode();
  const canvas = Object.assign(document.createElement("canvas"), { width: w * scale, height: h * scale });
  canvas.getContext("2d")?.drawImage(image, 0, 0, w * scale, h * scale);
  URL.revokeObjectURL(url);
  canvas.toBlob((b) => b && download(b, `${name}.png`), "image/png");
}

function download(data: Blob, name: string) {
  const a = document.createElement("a");
  a.href = URL.createObjectURL(data);
  a.download = name.replaceAll(/[^\w.-]+/g, "_");
  a.click();
  setTimeout(() => URL.revokeObjectURL(a.href), 10_000);
}
