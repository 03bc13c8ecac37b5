// The lines and bars of a panel as SVG paths, in pixels of the canvas. The screen and saved pictures both draw these.
import uPlot from "uplot";
import { type Drawing, type Panel, isHorizontal } from "./drawing";

export interface Shape {
  line: string;
  area: string; // bars, and dots for values that no line reaches
}

const round = (v: number) => Math.round(v * 10) / 10;

/** span is where the bar of the i-th value of a series begins and ends on the y axis. */
function span(panel: Panel, series: number, i: number): [number, number] {
  const base = panel.stacked ? panel.series.slice(0, series).reduce((sum, s) => sum + (s.values[i] ?? 0), 0) : 0;
  return [base, base + (panel.series[series]?.values[i] ?? 0)];
}

/** lane is the middle and the width of the bars of a series at the i-th place of the x axis. */
function lane(u: uPlot, d: Drawing, panel: Panel, series: number, i: number): [number, number] {
  const x = (d.chart.x.values[i] ?? 0) + d.shift;
  const middle = u.valToPos(x, "x", true);
  const room = Math.min(Math.abs(u.valToPos(x + d.chart.x.step, "x", true) - middle) * 0.84, (d.shift ? 1000 : 80) * uPlot.pxRatio);
  const lanes = panel.stacked ? 1 : panel.series.length;
  const width = room / lanes;
  return [middle + (panel.stacked ? 0 : series - (lanes - 1) / 2) * width, Math.max(width, 1)];
}

export function shapeOf(u: uPlot, d: Drawing, panel: Panel, series: number): Shape {
  const values = panel.series[series]?.values ?? [];
  const shape = { line: "", area: "" };
  for (const [i, v] of values.entries()) {
    if (v === null) continue;
    if (d.chart.kind === "line") {
      const [x, y] = [round(u.valToPos(d.chart.x.values[i] ?? 0, "x", true)), round(u.valToPos(v, "y", true))];
      const [before, after] = [values[i - 1] ?? null, values[i + 1] ?? null];
      const r = 2.5 * uPlot.pxRatio;
      if (before === null && after === null) shape.area += `M${x - r} ${y}a${r} ${r} 0 1 0 ${2 * r} 0a${r} ${r} 0 1 0 ${-2 * r} 0`;
      else shape.line += `${before === null ? "M" : "L"}${x} ${y}`;
    } else if (v !== 0) {
      const [middle, width] = lane(u, d, panel, series, i);
      const [from = 0, to = 0] = span(panel, series, i).map((y) => u.valToPos(y, "y", true));
      const length = round(Math.sign(to - from) * Math.max(Math.abs(to - from), 1)); // a small value does not vanish
      const [side, w] = [round(middle - width / 2), round(width)];
      shape.area += isHorizontal(d.chart) ? `M${round(from)} ${side}v${w}h${length}v${-w}z` : `M${side} ${round(from)}h${w}v${length}h${-w}z`;
    }
  }
  return shape;
}

/** barTexts are the values at the ends of horizontal bars, unless those are stacked. */
export function barTexts(u: uPlot, d: Drawing, index: number): { x: number; y: number; text: string }[] {
  const panel = d.chart.panels[index];
  if (!panel || panel.stacked || !isHorizontal(d.chart)) return [];
  return panel.series.flatMap((s, n) =>
    s.values.map((v, i) => ({ x: u.valToPos(Math.max(v ?? 0, 0), "y", true) + 5 * uPlot.pxRatio, y: lane(u, d, panel, n, i)[0], text: d.panels[index]?.values[n]?.[i] ?? "" })),
  );
}
