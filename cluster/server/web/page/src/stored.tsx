// What is stored of a table: its partitions by size and age. Where they are days or hours, one that is missing shows at a glance.
import { useRef, useState } from "preact/hooks";
import { type KnownTable, type Stored, quoted } from "./api";
import { type Arrival, type Day, type Slot, arrivals, conditionOf, days, hourly, spoken, time, today } from "./days";
import { bytes, count, plural, when } from "./format";
import { Bar, Icon, useWidth } from "./parts";
import type { Tab } from "./tabs";

const clock = () => new Date().toISOString().replace("T", " ");

const mostGaps = 8;

export function Sizes({ t, list, zone, onOpen }: { t: KnownTable; list: Stored[]; zone: string; onOpen: (tab: Partial<Tab>) => void }) {
  if (!t.partition.length) return <p>{list[0] ? `Not partitioned: each query reads the whole table, ${bytes(list[0].bytes)} in ${plural(list[0].files, "file")}.` : "This table has no files."}</p>;
  const sum = list.reduce((n, p) => n + p.bytes, 0);
  const now = today(zone);
  const times = days(list, now);
  const all = arrivals(times, now);
  const missing = times.flatMap((d, i) => (all[i]?.bad ? [`${spoken(d.day)}: ${all[i].text}`] : []));
  const newest = list.reduce((a, p) => (p.files && p.changed > a ? p.changed : a), "");
  const empty = list.filter((p) => p.files === 0);
  return (
    <>
      {missing.length > 0 && (
        <div class="note err">
          {missing.slice(-mostGaps).map((g) => <div key={g}><Icon name="fail" /> {g}</div>)}
          {missing.length > mostGaps && <div>and {count(missing.length - mostGaps)} earlier ones</div>}
        </div>
      )}
      <p>{plural(list.length, "partition")}, {bytes(sum)}{list.length >= 2208 && ", the latest ones"}{newest && <span class="soft">; the newest file was written {when(newest, clock())} UTC</span>}</p>
      {!times.length && empty.length > 0 && <p class="note"><Icon name="warn" /> {plural(empty.length, "partition")} without files, such as <bdi>{empty.at(-1)?.partition}</bdi></p>}
      {times.length > 1 && <ByDay list={times} all={all} now={now} />}
      {hourly(times) && <ByHour list={times.slice(-14).reverse()} all={all.slice(-14).reverse()} onOpen={(s) => onOpen({ sql: `select * from ${quoted(t.database)}.${quoted(t.name)}\nwhere ${conditionOf(s.names)}\nlimit 100;` })} />}
      <details open={!times.length}>
        <summary>List</summary>
        <Listed list={list} />
      </details>
    </>
  );
}

const high = 120;

/** ticks are three to five round values from 0 to the highest. */
function ticks(highest: number): number[] {
  const span = highest || 1;
  const size = 10 ** Math.floor(Math.log10(span / 2));
  const step = [1, 2, 2.5, 5, 10].map((q) => q * size).find((q) => span / q <= 4) ?? span;
  return Array.from({ length: Math.ceil(highest / step) + 1 }, (_, i) => i * step);
}

function ByDay({ list, all, now }: { list: Day[]; all: Arrival[]; now: string }) {
  const box = useRef<HTMLDivElement>(null);
  const width = useWidth(box);
  const marks = ticks(Math.max(...list.map((d) => d.bytes)));
  const most = marks.at(-1) || 1;
  const left = 56;
  const step = (width - left) / list.length;
  const y = (v: number) => high - 20 - (v / most) * (high - 46);
  return (
    <div ref={box}>
      <svg width={width} height={high} role="img" aria-label={`Size of each of ${plural(list.length, "day")}`}>
        <text x={0} y={10}>size a day, {plural(list.length, "day")}</text>
        {marks.map((v) => <g key={v}><line class={v ? "axis" : "base"} x1={left} x2={width} y1={y(v)} y2={y(v)} /><text x={left - 6} y={y(v) + 4} text-anchor="end">{bytes(v)}</text></g>)}
        {list.map((d, i) => {
          const partly = d.day === now || (i === list.length - 1 && d.hours.length > 0 && d.hours.length < 24);
          return (
            <g key={d.day}>
              {d.files ? <rect class={partly ? "dot" : "fill"} x={left + i * step + 0.5} width={Math.max(step - 1, 1)} y={y(d.bytes)} height={Math.max(y(0) - y(d.bytes), 1)} />
                : all[i]?.bad && <rect class="minus" x={left + i * step + 0.5} width={Math.max(step - 1, 1)} y={y(0) - 4} height={4} />}
              <title>{`${spoken(d.day)}: ${d.files ? `${bytes(d.bytes)}, ` : ""}${all[i]?.text}`}</title>
            </g>
          );
        })}
        {[0, Math.floor((list.length - 1) / 2), list.length - 1].filter((n, i, a) => a.indexOf(n) === i).map((i) => (
          <text key={i} x={left + (i + 0.5) * step} y={high - 4} text-anchor={i === 0 ? "start" : i === list.length - 1 ? "end" : "middle"}>{spoken(list[i]?.day ?? "")}</text>
        ))}
      </svg>
    </div>
  );
}

/** ByHour has a row a day and a field an hour, the stronger the larger. Arrows and the mouse choose one. */
function ByHour({ list, all, onOpen }: { list: Day[]; all: Arrival[]; onOpen: (s: Slot) => void }) {
  const [at, setAt] = useState({ day: 0, hour: Math.max((list[0]?.hours.length ?? 1) - 1, 0) });
  const most = Math.max(...list.flatMap((d) => d.hours.map((h) => h?.bytes ?? 0)), 1);
  const day = list[at.day];
  const it = day?.hours[at.hour];
  const keys = (e: KeyboardEvent) => {
    const step = ({ ArrowUp: [-1, 0], ArrowDown: [1, 0], ArrowLeft: [0, -1], ArrowRight: [0, 1] } as Record<string, [number, number]>)[e.key];
    if (e.key === "Enter" && it) onOpen(it);
    else if (step) setAt((a) => ({ day: Math.max(0, Math.min(list.length - 1, a.day + step[0])), hour: Math.max(0, Math.min(23, a.hour + step[1])) }));
    else return;
    e.preventDefault();
  };
  const click = (e: MouseEvent) => {
    const [i, hour] = ((e.target as HTMLElement).dataset.at ?? "").split(" ").map(Number);
    if (i !== undefined && hour !== undefined) setAt({ day: i, hour });
  };
  return (
    <>
      <p class="small soft">size per hour, {plural(list.length, "day")}; a stronger colour means more data</p>
      <div class="hours" tabIndex={0} role="slider" aria-label="Hour. Arrow keys move, Enter queries its rows" aria-valuemin={0} aria-valuemax={list.length * 24 - 1}
        aria-valuenow={at.day * 24 + at.hour} aria-valuetext={day && `${spoken(day.day)} ${time(at.hour)}`} onKeyDown={keys} onClick={click}>
        <span />
        {Array.from({ length: 24 }, (_, h) => <small key={h} class="soft">{h % 6 ? "" : String(h).padStart(2, "0")}</small>)}
        <small class="soft num">day</small>
        {list.map((d, i) => [
          <span key={d.day}>{spoken(d.day)}</span>,
          ...Array.from({ length: 24 }, (_, h) => {
            const s = d.hours[h];
            const missing = all[i]?.bad && (!d.files || all[i].missing.includes(h));
            const on = i === at.day && h === at.hour;
            return (
              <i key={`${d.day} ${h}`} class={`${on ? "on" : ""} ${missing ? "x" : ""}`} data-at={`${i} ${h}`}
                style={s?.files ? { background: `color-mix(in oklab, var(--act) ${Math.round(12 + (88 * s.bytes) / most)}%, var(--bg))` } : {}} />
            );
          }),
          <span key={`${d.day} sum`} class="num soft">{bytes(d.bytes)}</span>,
        ])}
      </div>
      {day && (
        <p role="status">
          <b>{spoken(day.day)} {time(at.hour)}</b> {it?.files ? `${bytes(it.bytes)} in ${plural(it.files, "file")}` : it ? "no files" : "no partition"}{" "}
          {it && <><button type="button" class="plain" onClick={() => onOpen(it)}>Query its rows</button><br /><bdi class="soft path small">{it.location}</bdi></>}
        </p>
      )}
    </>
  );
}

function Listed({ list }: { list: Stored[] }) {
  const most = Math.max(...list.map((p) => p.bytes), 1);
  return (
    <table><tbody>
      {[...list].reverse().slice(0, 200).map((p) => (
        <tr key={p.partition}><td><bdi>{p.partition}</bdi></td><td class="num">{bytes(p.bytes)}<Bar part={p.bytes / most} /></td><td class="num">{plural(p.files, "file")}</td><td class="soft">{p.files ? when(p.changed, clock()) : ""}</td></tr>
      ))}
    </tbody></table>
  );
}
