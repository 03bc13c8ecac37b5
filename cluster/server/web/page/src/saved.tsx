// The queries that a user has saved on the server.
import { useEffect, useRef, useState } from "preact/hooks";
import { Refused, get, message, post } from "./api";
import { visible } from "./format";
import { type Tabs, choiceOf, title } from "./tabs";

interface SavedQuery {
  name: string;
  sql: string;
  chart?: unknown;
  saved: string;
}

/** Saved is a dialog that saves the current tab by name, and lists, opens and deletes saved queries. */
export function Saved({ tabs, onClose }: { tabs: Tabs; onClose: () => void }) {
  const dialog = useRef<HTMLDialogElement>(null);
  const tab = tabs.now;
  const [list, setList] = useState<SavedQuery[]>();
  const [name, setName] = useState(tab.sql.trim() ? title(tab) : "");
  const [taken, setTaken] = useState(false); // the server has a query of this name, and Save has become Replace
  const [doomed, setDoomed] = useState<string>(); // the name of the query that the next click deletes
  const [trouble, setTrouble] = useState("");
  const fail = (e: unknown) => setTrouble(message(e));
  useEffect(() => {
    dialog.current?.showModal();
    dialog.current?.querySelector("input")?.select();
    get<SavedQuery[]>("ui/saved").then(setList, fail);
  }, []);

  const save = async (e: Event) => {
    e.preventDefault();
    try {
      await post("ui/saved", { name: name.trim(), sql: tab.sql, chart: tab.chart, replace: taken });
      tabs.change(tab.id, { name: name.trim() });
      onClose();
    } catch (e) {
      setTaken(e instanceof Refused && e.fault.kind === "EXISTS");
      fail(e);
    }
  };
  const open = (q: SavedQuery) => {
    tabs.add({ name: q.name, sql: q.sql, chart: choiceOf(q.chart) });
    onClose();
  };
  const remove = (q: SavedQuery) => {
    setTrouble("");
    setTaken(false);
    if (doomed === q.name) post<SavedQuery[]>("ui/saved/delete", { name: q.name }).then(setList, fail);
    setDoomed(doomed === q.name ? undefined : q.name);
  };
  return (
    <dialog ref={dialog} class="saved" aria-label="Saved queries" onClose={onClose}>
      <div class="row"><h1 class="grow">Saved queries</h1><button type="button" onClick={onClose}>Close</button></div>
      {tab.sql.trim() && (
        <form class="row" onSubmit={save}>
          <label class="row grow">
            Save this tab as
            <input class="grow" value={name} onInput={(e) => { setName(e.currentTarget.value); setTaken(false); setTrouble(""); }} />
          </label>
          <button type="submit" class="main" disabled={!name.trim()}>{taken ? "Replace" : "Save"}</button>
        </form>
      )}
      {trouble && <p class={taken ? "note" : "note err"} role="alert">{trouble}</p>}
      {list?.length === 0 && <p class="soft">You have not saved a query yet.</p>}
      <ul>
        {list?.map((q) => (
          <li key={q.name}>
            <button type="button" class="text grow" title="Open in a new tab" onClick={() => open(q)}>
              <bdi class="part">{visible(q.name)}</bdi><code class="soft cut">{q.sql.slice(0, 200)}</code>
            </button>
            <span class="soft small">{q.saved.slice(0, 10)}</span>
            <button type="button" class={doomed === q.name ? "bad" : "plain"} onClick={() => remove(q)}>{doomed === q.name ? "Confirm delete" : "Delete"}</button>
          </li>
        ))}
      </ul>
    </dialog>
  );
}
