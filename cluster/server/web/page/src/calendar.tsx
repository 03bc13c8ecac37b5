// A small calendar of a table whose partitions are days or hours: has yesterday come in whole?
import { useState } from "preact/hooks";
import { type KnownTable, type Stored, get } from "./api";
import { type Arrival, type Day, arrivals, conditionOf, days, hourly, spoken, time, today } from "./days";
import { bytes } from "./format";
import { Icon, useAsked } from "./parts";

const weeks = 5;
const weekday = (day: string) => (new Date(day).getUTCDay() + 6) % 7; // 0 is Monday

/** Recent asks for the partitions of the last weeks and draws them. */
export function Recent({ t, zone, onPick }: { t: KnownTable; zone: string; onPick: (condition: string) => void }) {
  const { value, trouble } = useAsked(() => get<Stored[]>("ui/view/sizes", { database: t.database, table: t.name, most: weeks * 7 * 24 }), []);
  if (!value) return <p class="soft small">{trouble}</p>;
  const list = days(value, today(zone));
  return list.length > 1 ? <Calendar list={list} now={today(zone)} onPick={onPick} /> : null;
}

/** Calendar has a row a week and a field a day, the stronger the larger, and the hours of the chosen day. */
export function Calendar({ list, now, onPick }: { list: Day[]; now: string; onPick: (condition: string) => void }) {
  const end = list.length - 1;
  const first = Math.max(0, end - weekday(list[end]?.day ?? "") - (weeks - 1) * 7);
  const [at, setAt] = useState(list[end]?.day === now ? end - 1 : end);
  const shown = list.slice(first);
  const most = Math.max(...shown.map((d) => d.bytes), 1);
  const day = list[at] as Day;
  const all = arrivals(list, now);
  const told = all[at] as Arrival;
  const ask = () => day.names.length && onPick(conditionOf(day.names));
  const keys = (e: KeyboardEvent) => {
    const step = { ArrowLeft: -1, ArrowRight: 1, ArrowUp: -7, ArrowDown: 7 }[e.key];
    if (e.key === "Enter") ask();
    else if (step) setAt(Math.max(first, Math.min(end, at + step)));
    else return;
    e.preventDefault();
  };
  return (
    <div class="calendar">
      <div class="month" tabIndex={0} role="slider" aria-label="Day. Arrow keys move, Enter queries its rows" aria-valuemin={first} aria-valuemax={end} aria-valuenow={at}
        aria-valuetext={`${spoken(day.day)}: ${told.text}`} onKeyDown={keys}
        onClick={(e) => { const i = (e.target as HTMLElement).dataset.day; if (i) setAt(Number(i)); }}>
        {["Mo", "Tu", "We", "Th", "Fr", "Sa", "Su"].map((d) => <small key={d} class="soft">{d}</small>)}
        {shown.map((d, i) => (
          <i key={d.day} data-day={first + i} class={`${first + i === at ? "on" : ""} ${all[first + i]?.bad ? "x" : ""}`}
            style={{ gridColumn: weekday(d.day) + 1, ...(d.files && !all[first + i]?.bad ? { background: `color-mix(in oklab, var(--act) ${Math.round(8 + (37 * d.bytes) / most)}%, var(--chrome))` } : {}) }}>
            {Number(d.day.slice(8))}
          </i>
        ))}
      </div>
      {hourly(list) && (
        <div class="clock" aria-hidden="true">
          {Array.from({ length: 24 }, (_, h) => <i key={h} title={time(h)} class={day.hours[h]?.files ? "full" : told.missing.includes(h) ? "x" : ""} />)}
        </div>
      )}
      <p role="status" class="small">
        {told.bad && <span class="bad"><Icon name="fail" /> </span>}<b>{spoken(day.day)}</b>{day.files > 0 && ` ${bytes(day.bytes)}`}, <span class={told.bad ? "bad" : "soft"}>{told.text}</span>
      </p>
      {day.names.length > 0 && <button type="button" class="plain" onClick={ask}>Query its rows</button>}
    </div>
  );
}
