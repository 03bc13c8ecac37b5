// The records that a search finds, and the whole of one beside them.
import { useState } from "preact/hooks";
import type { Cell, Status } from "../api";
import { Faults } from "../faults";
import { type Chosen, Grid, type Sight } from "../grid";
import { Icon } from "../parts";
import { RecordPanel, wholeValue } from "../record";
import { FilterButtons } from "./controls";
import { Nothing } from "./nothing";
import { type Filter, isAll } from "./search";
import type { Tools } from "./tools";

const firstLines = 10; // before and after a record

export function Records({ status: s, tools, onTrouble }: { status: Status; tools: Tools; onTrouble: (e: unknown) => void }) {
  const { plan, search, change } = tools;
  const [sight, setSight] = useState<Sight>({});
  const [chosen, setChosen] = useState<Chosen>();
  const [table, path, offset, checksum] = [1, plan.fields.length, plan.fields.length + 1, plan.fields.length + 2]; // columns; the first only in a search of all tables

  const around = async (row: number, cells: Cell[]) => {
    const value = (column: number) => wholeValue(s.id, { row, column, cell: cells[column] ?? null });
    const partition: Filter[] = [];
    for (const [i, f] of plan.fields.entries()) if (f.partition) partition.push({ column: f.name, value: await value(i) });
    const of = isAll(search.table) ? await value(table) : search.table;
    const place = { path: (await value(path)) ?? "", offset: (await value(offset)) ?? "", checksum: (await value(checksum)) ?? undefined };
    change({ view: "around", around: { table: of ?? "", ...place, partition, lines: firstLines } });
  };
  // Other columns sort the rows that are here. The time sorts all records, because the oldest may be beyond the limit.
  const sort = (next: Sight) => (next.sort === 0 && !plan.untimed ? change({ order: search.order === "oldest" ? undefined : "oldest" }) : setSight(next));
  const actions = (c: Chosen) => {
    const field = plan.fields[c.column];
    const title = "Search all tables for this value, or for the part of it that is selected";
    return (
      <>
        {field?.top && <FilterButtons onFilter={(not) => tools.filter(s.id, c, { column: field.name, not })} />}
        {field && c.cell && <button type="button" class="plain" data-key="*" title={title} aria-label="Search all tables" onClick={() => tools.searchAll(s.id, c)}><Icon name="search" /></button>}
      </>
    );
  };
  if (!s.rows)
    return (
      <div class="blank" tabIndex={0}>
        <Nothing tools={tools} />
        {search.range !== "all" && !plan.untimed && (
          <p class="row">
            <button type="button" onClick={() => change({ range: undefined, from: undefined, to: undefined })}>Go to the latest records</button>
            <button type="button" onClick={() => change({ range: "all", from: undefined, to: undefined })}>Search all time</button>
          </p>
        )}
        <Faults status={s} />
      </div>
    );
  return (
    <div class="out">
      <Grid run={s.id} columns={s.columns.slice(0, plan.fields.length)} rows={s.rows} sight={sight} onSort={sort} open={!!chosen} onChoose={setChosen}
        actions={actions} onCopy={tools.copy(s.id)} onLost={onTrouble} />
      <aside class="side">
        {chosen && (
          <RecordPanel run={s.id} columns={s.columns} hidden={checksum} chosen={chosen} onClose={() => setChosen(undefined)} actions={actions}
            tools={(row, cells) => cells[path] && cells[offset] && <button type="button" onClick={() => void around(row, cells).catch(onTrouble)}>Context lines</button>} />
        )}
        <Faults status={s} />
      </aside>
    </div>
  );
}
