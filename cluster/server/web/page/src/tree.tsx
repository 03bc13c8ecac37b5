// The tree of tables beside the editor: what there is, how large it is, and for days and hours whether they have come in.
import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import { type Catalog, type KnownTable, quoted } from "./api";
import { Recent } from "./calendar";
import { conditionOf, timely } from "./days";
import { bytes, count } from "./format";
import { useSize } from "./sizes";

const mostTables = 200; // in the list at once

export function Tree({ catalog, shown, onPick }: { catalog: Catalog; shown: boolean; onPick: (sql: string) => void }) {
  const [word, setWord] = useState("");
  const list = useRef<HTMLElement>(null);
  const found = useMemo(() => {
    const w = word.toLowerCase();
    return catalog.tables.filter((t) => `${t.database}.${t.name}`.includes(w) || [...t.columns, ...t.partition].some(([c]) => c.includes(w)));
  }, [catalog, word]);
  // The tree is one stop of the Tab key: the summary that had the focus last, at first the first one.
  useEffect(() => {
    if (!list.current?.querySelector('summary[tabindex="0"]')) turnTo(list.current?.querySelector("summary"));
  });
  return (
    <nav class={shown ? "tree" : "tree shut"} aria-label="Tables" ref={list} onKeyDown={move} onFocusIn={(e) => turnTo((e.target as HTMLElement).closest("summary"))}>
      <input type="search" placeholder="Find a table or column" aria-label="Find a table or column" onInput={(e) => setWord(e.currentTarget.value)} />
      {catalog.warnings?.map((w) => <p key={w} class="warn">{w}</p>)}
      {catalog.tables.length === 0 && <p class="soft">No tables yet. Use CREATE EXTERNAL TABLE … LOCATION to define one over your files.</p>}
      {found.slice(0, mostTables).map((t) => <Branch key={`${t.database}.${t.name}`} t={t} open={found.length <= 2} zone={catalog.zone} onPick={onPick} />)}
      {found.length > mostTables && <p class="soft">and {count(found.length - mostTables)} more</p>}
    </nav>
  );
}

function turnTo(summary: HTMLElement | null | undefined) {
  if (!summary) return;
  for (const other of summary.closest("nav")?.querySelectorAll<HTMLElement>('summary[tabindex="0"]') ?? []) other.tabIndex = -1;
  summary.tabIndex = 0;
}

/** move goes through the open parts of the tree with the arrow keys; right opens, left closes or goes up. */
function move(e: KeyboardEvent) {
  const at = e.target as HTMLElement;
  const part = at.parentElement as HTMLDetailsElement;
  if (at.tagName !== "SUMMARY" || e.ctrlKey || e.altKey || e.metaKey) return;
  const all = [...(at.closest("nav")?.querySelectorAll<HTMLElement>("summary") ?? [])].filter((s) => s.getClientRects().length);
  const i = all.indexOf(at);
  if (e.key === "ArrowDown") all[i + 1]?.focus();
  else if (e.key === "ArrowUp") all[i - 1]?.focus();
  else if (e.key === "Home") all[0]?.focus();
  else if (e.key === "End") all.at(-1)?.focus();
  else if (e.key === "ArrowRight" && !part.open) part.open = true;
  else if (e.key === "ArrowRight") part.querySelector<HTMLElement>(":scope > :not(summary) summary")?.focus();
  else if (e.key === "ArrowLeft" && part.open) part.open = false;
  else if (e.key === "ArrowLeft") part.parentElement?.closest("details")?.querySelector("summary")?.focus();
  else return;
  e.preventDefault();
}

const full = (t: KnownTable) => (t.database === "default" ? quoted(t.name) : `${quoted(t.database)}.${quoted(t.name)}`);

/** Branch is a table, or with a folder such as year=2026 its partitions there. given is the size, if the part above has told it. */
function Branch({ t, folder = "", given, open = false, zone, onPick }: { t: KnownTable; folder?: string; given?: number; open?: boolean; zone: string; onPick: (sql: string) => void }) {
  const summary = useRef<HTMLElement>(null);
  const [opened, setOpened] = useState(open);
  const size = useSize(summary, t, folder, opened || given === undefined);
  const known = size && typeof size === "object" ? size : undefined;
  const where = folder && `\nwhere ${conditionOf([folder])}`;
  return (
    <details open={open} onToggle={(e) => e.currentTarget.open && setOpened(true)}>
      <summary ref={summary} tabIndex={-1}>
        <bdi>{folder ? folder.slice(folder.lastIndexOf("/") + 1) : t.database === "default" ? t.name : `${t.database}.${t.name}`}</bdi>
        {known ? <Weight of={known.bytes} sign={known.more ? "over " : known.sampled ? "≈ " : ""} /> : given !== undefined ? <Weight of={given} /> : null}
        {typeof size === "string" && <span class="warn small" title={size}>no size</span>}
      </summary>
      {opened && (
        <div class="below">
          {typeof size === "string" && <p class="warn small">{size}</p>}
          <button type="button" class="plain" onClick={() => onPick(`select * from ${full(t)}${where}\nlimit 100;`)}>{folder ? "Query its rows" : "Query this table"}</button>
          {!folder && known && timely(t, known.folders[0]?.name) && <Recent t={t} zone={zone} onPick={(condition) => onPick(`select * from ${full(t)}\nwhere ${condition}\nlimit 100;`)} />}
          {[...(known?.folders ?? [])].reverse().map((f) => <Branch key={f.name} t={t} folder={folder ? `${folder}/${f.name}` : f.name} given={f.bytes} zone={zone} onPick={onPick} />)}
          {known && known.total > known.folders.length && <p class="soft small">and {count(known.total - known.folders.length)} before</p>}
          {!folder && (
            <ul>
              {t.partition.map(([c, type]) => <li key={c}><bdi class="part">{c}</bdi><span class="soft">{type}, partition</span></li>)}
              {t.columns.map(([c, type]) => <li key={c}><bdi>{c}</bdi><span class="soft cut" title={type}>{type}</span></li>)}
            </ul>
          )}
        </div>
      )}
    </details>
  );
}

const Weight = ({ of, sign = "" }: { of: number; sign?: string }) => <span class="soft small num">{sign}{bytes(of)}</span>;
