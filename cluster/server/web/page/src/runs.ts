// The statements that tabs run. A run is followed to its end whichever view is open, and what is known of it is the tab's: a view that
// is opened later shows the same.
import { Gone, type Status, get, message, post } from "./api";
import { forget } from "./sizes";
import type { ChartChoice, Tab, Tabs } from "./tabs";

const asking = new Set<string>(); // tabs whose statement is on its way to the server
const followed = new Set<string>(); // runs

/** start runs sql in a tab, unless a statement of it runs. */
export async function start(tabs: Tabs, tab: Tab, sql: string): Promise<void> {
  if (asking.has(tab.id) || tab.status?.state === "running") return;
  asking.add(tab.id);
  tabs.change(tab.id, { trouble: "" });
  try {
    const first = await post<Status>("ui/run", { session: tab.id, state: tab.session, sql });
    tabs.change(tab.id, { run: first.id, ran: sql });
    void follow(tabs, tab.id, first, tab.status);
  } catch (e) {
    tabs.change(tab.id, { trouble: message(e) });
  } finally {
    asking.delete(tab.id);
  }
}

/** resume finds the run that a tab had before the page was loaded. */
export async function resume(tabs: Tabs, tab: Tab): Promise<void> {
  if (!tab.run || tab.status) return;
  try {
    void follow(tabs, tab.id, await get<Status>(`ui/result/${tab.run}`));
  } catch (e) {
    if (!(e instanceof Gone)) tabs.change(tab.id, { run: undefined }); // the server has dropped it; the text stays
  }
}

export async function cancel(tabs: Tabs, tab: Tab): Promise<void> {
  if (tab.status?.state !== "running") return;
  try {
    await post<Status>("ui/cancel", { id: tab.status.id }); // follow hears of it
  } catch (e) {
    tabs.change(tab.id, { trouble: message(e) });
  }
}

/** follow asks how far a run is until it has ended. before is the run that the tab had. */
async function follow(tabs: Tabs, tab: string, s: Status, before?: Status): Promise<void> {
  if (followed.has(s.id)) return;
  followed.add(s.id);
  const id = s.id;
  while (s.state === "running") {
    tabs.change(tab, { status: s });
    try {
      s = await get<Status>(`ui/result/${id}`, { wait: 500 });
    } catch (e) {
      if (!(e instanceof Gone)) {
        followed.delete(id);
        tabs.change(tab, { status: undefined, run: undefined, trouble: message(e) });
        return;
      }
      await new Promise((r) => setTimeout(r, 2000));
    }
  }
  followed.delete(id);
  if (!s.columns.length) forget();
  const chart = tabs.list.find((t) => t.id === tab)?.chart;
  tabs.change(tab, { status: s, session: s.session, chart: chart && suits(chart, s, before) ? chart : undefined });
}

/** suits reports whether the choice of a chart is meant for a result: it has the chosen columns, or if none is chosen, those of the result before. */
function suits(chart: ChartChoice, s: Status, before?: Status): boolean {
  const names = s.columns.map((c) => c.name);
  const chosen = [chart.x, chart.y, chart.series].flatMap((name) => name || []);
  if (!names.length) return true;
  if (chosen.length) return chosen.every((name) => names.includes(name));
  return !before?.columns.length || before.columns.map((c) => c.name).join() === names.join();
}
