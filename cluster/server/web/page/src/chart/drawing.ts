// A chart as the server describes it. What is drawn, and with which colours, ticks and texts, is decided there: see proto/chart.
import type { RefObject } from "preact";
import { usePost, useWidth } from "../parts";

export interface Tick {
  value: number;
  label: string;
  below?: string;
}

export interface Series {
  name: string;
  colour: string;
  values: (number | null)[];
}

export interface Panel {
  title: string;
  series: Series[];
  min: number;
  max: number;
  ticks: Tick[];
  stacked?: boolean;
}

export interface Chart {
  title: string;
  kind: "line" | "bar";
  x: { scale: "time" | "number" | "category"; values: number[]; min: number; max: number; step: number };
  panels: Panel[];
  note?: string;
}

export interface Drawing {
  chart: Chart;
  shift: number; // from a value of the x axis to the middle of its bar
  ticks: Tick[]; // of the x axis
  labels: string[]; // of each value of the x axis
  panels: { heading: string; legend: boolean; values: string[][] }[]; // their texts; the values by series
}

/** Buckets are the bars of a histogram, in seconds. */
export interface Buckets {
  first: number;
  step: number;
  count: number;
}

export interface Wanted {
  x?: string;
  y?: string;
  series?: string;
  kind?: "line" | "bar";
  unasked?: boolean; // there is a chart only if it suits the result
  buckets?: Buckets;
}

export const margins = { left: 48, right: 36 }; // pixels beside a plot

/** useDrawing returns the chart of a run for the width of box, or the reason why there is none. */
export function useDrawing(run: string | undefined, wanted: Wanted, box: RefObject<HTMLElement | null>): { drawing?: Drawing; reason?: string } {
  const step = 40; // pixels by which the width changes before the ticks do
  const width = Math.floor((useWidth(box) - margins.left - margins.right) / step) * step;
  const { old, trouble } = usePost<Drawing | { reason?: string }>(`ui/result/${run}/chart`, run && { ...wanted, width });
  return !run ? {} : old && "chart" in old ? { drawing: old } : { reason: trouble ?? old?.reason };
}

export const isHorizontal = (c: Chart) => c.kind === "bar" && c.x.scale === "category";
