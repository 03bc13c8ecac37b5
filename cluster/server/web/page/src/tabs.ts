// The tabs of the editor. Each window of the browser has its own, kept in the browser: a reload, a server that is gone or another
// window costs none of them.
import type { Status } from "./api";

/** ChartChoice overrides what the server would choose. An empty name of a column leaves the choice to it. */
export interface ChartChoice {
  x: string;
  y: string;
  series?: string;
  kind: "auto" | "line" | "bars" | "none";
}

export const autoChart: ChartChoice = { x: "", y: "", kind: "auto" };

export interface Tab {
  id: string;
  name: string; // "" is named after its text
  sql: string;
  run?: string; // the server's id of the last result
  ran?: string; // the text that it answers
  chart?: ChartChoice;
  session?: Status["session"];
  status?: Status; // of the run; not kept, like trouble
  trouble?: string; // why the last request failed
}

interface Kept {
  tabs: Tab[];
  at: string;
  when: number;
}

// Each user who logs in has keys of their own. The name is escaped as in an address.
const owner = document.body.dataset.user ? `${document.body.dataset.user}/` : "";
const windowKey = `${owner}winnow.window`;
const prefix = `${windowKey}.`;
const closedKey = `${owner}winnow.closed`;
const mostClosed = 30;

export const id = () => Array.from(crypto.getRandomValues(new Uint8Array(12)), (b) => b.toString(16).padStart(2, "0")).join("");

// What a browser refuses to keep, as in a private window, is lost with the window only.
function load<T>(store: Storage, key: string): T | undefined {
  try {
    return JSON.parse(store.getItem(key) ?? "null") ?? undefined;
  } catch {
    return undefined;
  }
}

function save(store: Storage, key: string, value: unknown) {
  try {
    store.setItem(key, JSON.stringify(value));
  } catch {
    // It is full: the oldest windows go.
    for (const k of windows().slice(1)) store.removeItem(k);
  }
}

/** adopt gives the user what the browser has kept without the name of a user. */
function adopt(store: Storage) {
  for (const key of Object.keys(store).filter((k) => /^winnow\.(window|closed)[.\w]*$/.test(k) && !store.getItem(owner + k))) {
    const value = load(store, key);
    store.removeItem(key); // first, to make room
    save(store, owner + key, value);
  }
}

/** windows are the keys of what windows have kept, the latest first. */
function windows(): string[] {
  const keys = Object.keys(localStorage).filter((k) => k.startsWith(prefix));
  const when = (k: string) => load<Kept>(localStorage, k)?.when ?? 0;
  return keys.sort((a, b) => when(b) - when(a));
}

export class Tabs {
  list: Tab[] = [];
  at = "";
  private window = "";
  private timer = 0;

  constructor(private changed: () => void) {
    if (owner) for (const store of [localStorage, sessionStorage]) adopt(store);
    let kept: Kept | undefined;
    this.window = load<string>(sessionStorage, windowKey) ?? "";
    if (this.window) kept = load<Kept>(localStorage, prefix + this.window);
    else {
      // A new window begins with copies of what the last one had.
      this.window = id();
      save(sessionStorage, windowKey, this.window);
      const last = windows()[0];
      kept = last ? load<Kept>(localStorage, last) : undefined;
      if (kept) kept = { ...kept, tabs: kept.tabs.map((t) => ({ ...t, id: t.id === kept?.at ? "at" : id(), session: undefined })) };
      for (const t of kept?.tabs ?? []) if (t.id === "at" && kept) kept.at = t.id = id();
      for (const k of windows().slice(10)) localStorage.removeItem(k);
    }
    this.list = kept?.tabs ?? [];
    this.at = kept?.at ?? "";
    if (this.list.length === 0) this.add({ sql: "" });
    if (!this.list.some((t) => t.id === this.at)) this.at = this.list[0]?.id ?? "";
    addEventListener("pagehide", () => this.write());
  }

  get now(): Tab {
    return this.list.find((t) => t.id === this.at) ?? (this.list[0] as Tab);
  }

  add(t: Partial<Tab>): Tab {
    const tab: Tab = { name: "", sql: "", ...t, id: id() };
    const empty = this.list.find((o) => o.id === this.at && !o.sql.trim() && !o.run);
    if (empty && t.sql) this.list = this.list.map((o) => (o === empty ? tab : o));
    else this.list = [...this.list, tab];
    this.choose(tab.id);
    return tab;
  }

  choose(tab: string) {
    this.at = tab;
    this.keep();
  }

  change(tab: string, with_: Partial<Tab>) {
    const t = this.list.find((o) => o.id === tab);
    if (!t) return;
    Object.assign(t, with_);
    this.keep();
  }

  close(tab: string) {
    const i = this.list.findIndex((t) => t.id === tab);
    const t = this.list[i];
    if (!t) return;
    if (t.sql.trim()) save(localStorage, closedKey, [{ name: t.name, sql: t.sql, chart: t.chart }, ...this.closed()].slice(0, mostClosed));
    this.list = this.list.filter((o) => o !== t);
    if (this.list.length === 0) this.add({});
    else if (this.at === tab) this.at = (this.list[i] ?? this.list[i - 1])?.id ?? "";
    this.keep();
  }

  /** closed are the tabs that were closed in any window, the latest first. */
  closed(): Partial<Tab>[] {
    return load<Partial<Tab>[]>(localStorage, closedKey) ?? [];
  }

  reopen() {
    const [last, ...rest] = this.closed();
    if (!last) return;
    save(localStorage, closedKey, rest);
    this.add(last);
  }

  private keep() {
    clearTimeout(this.timer);
    this.timer = window.setTimeout(() => this.write(), 300);
    this.changed();
  }

  private write() {
    const tabs = this.list.map((t) => ({ ...t, status: undefined, trouble: undefined }));
    save(localStorage, prefix + this.window, { tabs, at: this.at, when: Date.now() } satisfies Kept);
  }
}

/** title is the name of a tab: its own, or the first table that it reads. */
export function title(t: Tab): string {
  if (t.name) return t.name;
  const from = /\b(?:from|into|table)\s+([\w.`]+)/i.exec(t.sql)?.[1];
  return from?.replaceAll("`", "") ?? (t.sql.trim().split(/\s+/).slice(0, 2).join(" ").slice(0, 24) || "new");
}

/** link is the address that opens a text with its chart and, as long as the server has it, its result. */
export function link(t: Tab): string {
  const it = { sql: t.sql, name: t.name || undefined, chart: t.chart, run: t.run, ran: t.ran };
  return `${location.href.split("#")[0]}#/open/${encodeURIComponent(JSON.stringify(it))}`;
}

const text = (v: unknown) => (typeof v === "string" ? v : undefined);

/** choiceOf reads the choice of a chart from a link or a saved query. */
export function choiceOf(json: unknown): ChartChoice | undefined {
  const c = json as Record<string, unknown> | undefined;
  const kind = (["auto", "line", "bars", "none"] as const).find((k) => k === c?.kind);
  return c && kind ? { x: text(c.x) ?? "", y: text(c.y) ?? "", series: text(c.series), kind } : undefined;
}

/** opened reads a link back. What is in it comes from anywhere: only texts are taken, and nothing runs by itself. */
export function opened(part: string): Partial<Tab> | undefined {
  try {
    const it = JSON.parse(decodeURIComponent(part)) as Record<string, unknown>;
    const run = /^\w+$/.test(text(it.run) ?? "") ? text(it.run) : undefined;
    return { sql: text(it.sql) ?? "", name: text(it.name) ?? "", chart: choiceOf(it.chart), run, ran: text(it.ran) };
  } catch {
    return undefined;
  }
}
