// Partitions as days and hours: which there are, and which are missing.
import { type KnownTable, type Stored, quoted } from "./api";

/** Slot is a day or an hour of a table. */
export interface Slot {
  bytes: number;
  files: number;
  names: string[]; // of its partitions
  location: string;
}

export interface Day extends Slot {
  day: string; // 2026-12-17
  hours: (Slot | undefined)[];
}

const whole = /^(\d{4})-?(\d\d)-?(\d\d)(?:[-T ]?(\d\d))?(?:[:-]?\d\d)*$/;
const names = { year: /^(year|yyyy|y)$/i, month: /^(month|mon|mm|m)$/i, date: /^(day|dd|d)$/i, hour: /^(hour|hr|hh|h)$/i };

/** moment reads the day and hour of a partition such as year=2026/month=12/day=17/hour=22, dt=2026-12-17 or ts=2026121722. */
function moment(partition: string): { day: string; hour?: number } | undefined {
  const found: Record<string, string> = {};
  let day = "";
  for (const part of partition.split("/")) {
    const at = part.indexOf("=");
    const value = part.slice(at + 1).replaceAll(/%([\da-f]{2})/gi, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)));
    const all = whole.exec(value);
    if (all) {
      day = `${all[1]}-${all[2]}-${all[3]}`;
      if (all[4]) found.hour = all[4];
      continue;
    }
    for (const [k, name] of Object.entries(names)) if (name.test(part.slice(0, at)) && /^\d+$/.test(value)) found[k] = value.padStart(2, "0");
  }
  if (!day && found.year && found.month && found.date) day = `${found.year}-${found.month}-${found.date}`;
  if (Number.isNaN(Date.parse(day))) return undefined;
  return { day, hour: found.hour === undefined || Number(found.hour) > 23 ? undefined : Number(found.hour) };
}

const mostDays = 92;
const dayAfter = (day: string) => new Date(Date.parse(day) + 86_400_000).toISOString().slice(0, 10);
export const spoken = (day: string) => new Date(day).toLocaleDateString("en-GB", { weekday: "short", day: "numeric", month: "short", timeZone: "UTC" }).replace(",", "");

/** today is the day in a time zone, which the server names. */
export function today(zone: string): string {
  try {
    return new Date().toLocaleDateString("sv", { timeZone: zone });
  } catch {
    return new Date().toISOString().slice(0, 10); // the browser does not know the zone
  }
}

const fresh = 14; // days: a table that had nothing for longer is an archive

/** days are those of the partitions without a gap, the latest last; none if the partitions are no times. They end with now, which is today, unless
 *  the table is an archive. */
export function days(list: Stored[], now: string): Day[] {
  const known = new Map<string, Day>();
  const empty = (day: string): Day => ({ day, hours: [], bytes: 0, files: 0, names: [], location: "" });
  const add = (s: Slot, p: Stored) => {
    s.bytes += p.bytes;
    s.files += p.files;
    s.names.push(p.partition);
    s.location = p.location;
  };
  let strange = 0;
  for (const p of list) {
    const at = moment(p.partition);
    if (!at) {
      strange++;
      continue;
    }
    const d = known.get(at.day) ?? empty(at.day);
    known.set(at.day, d);
    add(d, p);
    if (at.hour === undefined) continue;
    const h = d.hours[at.hour] ?? { bytes: 0, files: 0, names: [], location: "" };
    d.hours[at.hour] = h;
    add(h, p);
  }
  if (!known.size || strange > list.length / 10) return [];
  const [first = "", latest = ""] = [[...known.keys()].sort()[0], [...known.keys()].sort().at(-1)];
  const last = latest < now && Date.parse(now) - Date.parse(latest) <= fresh * 86_400_000 ? now : latest;
  const out: Day[] = [];
  for (let d = new Date(Math.max(Date.parse(first), Date.parse(last) - (mostDays - 1) * 86_400_000)).toISOString().slice(0, 10); d <= last; d = dayAfter(d)) out.push(known.get(d) ?? empty(d));
  return out;
}

export const hourly = (list: Day[]) => list.some((d) => d.hours.length > 0);
export const time = (hour: number) => `${String(hour).padStart(2, "0")}:00`;

/** Arrival says whether a day is there as it should be. */
export interface Arrival {
  text: string;
  bad: boolean;
  missing: number[]; // hours
}

/** arrival looks at day i of list. The first day may begin late, and today is not over. */
function arrival(list: Day[], i: number, now: string): Arrival {
  const d = list[i] as Day;
  const open = d.day === now;
  if (!d.files) return { text: open ? "nothing so far" : d.names.length ? "no files" : "no partition", bad: !open, missing: [] };
  if (!hourly(list)) return { text: open ? "so far" : "has data", bad: false, missing: [] };
  const from = i === 0 ? d.hours.findIndex(Boolean) : 0;
  const to = i === list.length - 1 ? d.hours.length : 24;
  const missing = Array.from({ length: Math.max(to - from, 0) }, (_, h) => from + h).filter((h) => !d.hours[h]?.files);
  if (missing.length) return { text: `${missing.length === 1 ? "an hour is" : `${missing.length} hours are`} missing: ${missing.slice(0, 3).map(time).join(", ")}${missing.length > 3 ? " …" : ""}`, bad: true, missing };
  return { text: to - from === 24 ? "all 24 hours" : `${to - from} hours${open ? " so far" : ""}`, bad: false, missing };
}

/** arrivals are those of the days of list. Where more than a tenth is missing between the first and the last, as with weekends, nothing is bad. */
export function arrivals(list: Day[], now: string): Arrival[] {
  const all = list.map((_, i) => arrival(list, i, now));
  const latest = list.findLastIndex((d) => d.files > 0);
  const whole = hourly(list) ? 24 : 1; // day, in what partitions are
  const gaps = all.slice(0, latest).reduce((n, a, i) => n + (a.bad ? (list[i]?.files ? a.missing.length : whole) : 0), 0);
  const regular = gaps <= (latest * whole) / 10;
  return regular ? all : all.map((a) => ({ ...a, bad: false }));
}

const times = /^(year|yyyy|y|date|day|dd|d|dt|ds|ts|hour|hr|hh|h|.*_(date|day|dt|hour|time))$/i;

/** timely reports whether the partitions of a table seem to be times, by their names and that of the first folder. */
export const timely = (t: KnownTable, folder = "") => t.partition.some(([c]) => times.test(c)) || whole.test(folder.slice(folder.indexOf("=") + 1));

const none = "__HIVE_DEFAULT_PARTITION__"; // the folder of NULL
const plain = (v: string) => `'${v.replaceAll(/%([\da-f]{2})/gi, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16))).replaceAll(/['\\]/g, "\\$&")}'`;

/** conditionOf selects the partitions with these names, in order: by what they have in common, or else by the first and the last. */
export function conditionOf(names: string[]): string {
  const last = (names.at(-1) ?? "").split("/");
  const out: string[] = [];
  for (const [i, part] of (names[0] ?? "").split("/").entries()) {
    const [k, from, to = ""] = [quoted(part.slice(0, part.indexOf("="))), part.slice(part.indexOf("=") + 1), last[i]?.slice(last[i].indexOf("=") + 1)];
    if (from === to) out.push(from === none ? `${k} is null` : `${k} = ${plain(from)}`);
    else {
      if (!out.length) out.push(`${k} between ${plain(from)} and ${plain(to)}`);
      break;
    }
  }
  return out.join(" and ");
}
