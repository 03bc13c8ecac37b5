// The editor: Hive's words, completion of what there is, the statement under the cursor, and errors at their place.
import { autocompletion, type Completion, type CompletionContext, type CompletionResult, currentCompletions } from "@codemirror/autocomplete";
import { SQLDialect, sql } from "@codemirror/lang-sql";
import { HighlightStyle, ensureSyntaxTree, syntaxHighlighting } from "@codemirror/language";
import { type Diagnostic, setDiagnostics } from "@codemirror/lint";
import { EditorState, RangeSetBuilder, StateField, type Text } from "@codemirror/state";
import { EditorView, GutterMarker, gutterLineClass, keymap } from "@codemirror/view";
import { tags } from "@lezer/highlight";
import { basicSetup } from "codemirror";
import { type Catalog, type Fault, type KnownTable, quoted } from "./api";

const words =
  "add after all alter analyze and anti any array as asc between both buckets by cascade case cast change cluster clustered collection " +
  "column columns comment compute create cross cube current current_date current_timestamp data database databases day delete delimited " +
  "desc describe disabled distinct distribute drop else enabled end escaped every except execute exists explain extended external false " +
  "fields fileformat first following for format formatted from full function functions group grouping having hour if ilike in inner " +
  "inpath insert intersect interval into is items join keys kill last lateral left like limit lines load local location macro map " +
  "materialized minute month msck not null nulls of offset on or order outer over overwrite partition partitioned partitions percent " +
  "preceding properties purge qualify query range recover regexp rename repair replace reset right rlike rollup row rows schedule " +
  "scheduled schema schemas second select semi serde serdeproperties set sets show sort sorted stored struct table tables tablesample " +
  "tblproperties temporary terminated textfile then to transform true truncate unbounded undelete undrop union unload unnest unset update use " +
  "using values view when where window with within year";
const types = "bigint binary boolean char date decimal double float int integer json smallint string timestamp tinyint varchar";

const hive = SQLDialect.define({
  keywords: words, types, backslashEscapes: true, doubleQuotedStrings: true, identifierQuotes: "`", slashComments: false,
});

export interface Statement {
  from: number;
  to: number;
  text: string;
}

// Texts, names in quotes, comments, the end of a statement, or a word.
const token = /'(?:\\[\s\S]|[^'\\])*'?|"(?:\\[\s\S]|[^"\\])*"?|`[^`]*`?|--[^\n]*|\/\*[\s\S]*?(?:\*\/|$)|;|[^\s'"`;/-]+|\S/g;
// SET and its like are text up to their semicolon, by the rules of passText in planner/parse.
const textual = /(?:set|reset|dfs|source|(?:add|list|delete)\s+(?:jar|file|archive)s?)\s/iy;
const textToken = /\\[\s\S]|\n[ \t]*--[^\n]*|(?<!\w)(['"`])(?:\\[\s\S]|(?!\1|;[ \t\r]*\n)[^\\])*\1(?=[\s;,.:=|+)\]}]|\1|$)|[^;]/y;
const split = new WeakMap<Text, Statement[]>();

/** statements are those of a text, without their semicolons. The editor's own tree of a long text comes late on a busy machine. */
function statements(doc: Text): Statement[] {
  const known = split.get(doc);
  if (known) return known;
  const all: Statement[] = [];
  const text = doc.toString();
  let open: Statement | undefined;
  token.lastIndex = 0;
  for (let m = token.exec(text); m; m = token.exec(text)) {
    const t = m[0];
    textual.lastIndex = m.index;
    if (t === ";") open = undefined;
    else if (!open && textual.test(text)) {
      textToken.lastIndex = m.index;
      while (textToken.test(text)) token.lastIndex = textToken.lastIndex;
      all.push({ from: m.index, to: m.index + text.slice(m.index, token.lastIndex).trimEnd().length, text: "" });
    } else if (!t.startsWith("--") && !t.startsWith("/*")) {
      if (!open) {
        open = { from: m.index, to: 0, text: "" };
        all.push(open);
      }
      open.to = m.index + t.length;
    }
  }
  for (const s of all) s.text = text.slice(s.from, s.to);
  split.set(doc, all);
  return all;
}

/** statementAt is the statement under the cursor, or the last before it; undefined if there is none. */
export function statementAt(state: EditorState, pos = state.selection.main.head): Statement | undefined {
  const all = statements(state.doc);
  return all.findLast((s) => s.from <= pos) ?? all[0];
}

const current = new (class extends GutterMarker {
  override elementClass = "current";
})();

// The line numbers of the statement under the cursor are dark.
const marked = StateField.define({
  create: (state) => marks(state),
  update: (old, tr) => (tr.docChanged || tr.selection ? marks(tr.state) : old),
  provide: (f) => gutterLineClass.from(f),
});

function marks(state: EditorState) {
  const b = new RangeSetBuilder<GutterMarker>();
  const s = statementAt(state);
  if (s) for (let p = state.doc.lineAt(s.from).from; p <= s.to; p = state.doc.lineAt(p).to + 1) b.add(p, p, current);
  return b.finish();
}

/** reads are the tables that a statement names, by the names that its columns may have in front. */
function reads(text: string, all: KnownTable[]): Map<string, KnownTable> {
  const out = new Map<string, KnownTable>();
  const name = "(?:`[^`]+`|\\w+)";
  const skip = /^(where|on|join|left|right|inner|full|cross|group|order|limit|lateral|union|having|using|set|select|tablesample|window|sort|distribute|cluster)$/i;
  for (const m of text.matchAll(new RegExp(`\\b(?:from|join|into|table|update|,)\\s+(?:(${name})\\.)?(${name})(?:\\s+(?:as\\s+)?(\\w+))?`, "gi"))) {
    const [db, table] = [m[1], m[2]].map((x) => x?.replaceAll("`", "").toLowerCase());
    const t = all.find((x) => x.name === table && (db ? x.database === db : true));
    if (t) out.set(m[3] && !skip.test(m[3]) ? m[3].toLowerCase() : t.name, t);
  }
  return out;
}

export interface Known {
  catalog: Catalog;
  functions: string[];
}

const mostTables = 200; // whose columns are offered before the statement names one

/** complete offers columns of the tables in the statement, then tables, functions and words. */
export function complete(known: () => Known): (c: CompletionContext) => CompletionResult | null {
  return (c) => {
    const typed = c.matchBefore(/(?:[\w`]+\.)?[\w`]*$/);
    if (!typed || (typed.from === typed.to && !c.explicit)) return null;
    const inside = /String|Comment/.test(ensureSyntaxTree(c.state, c.pos, 50)?.resolveInner(c.pos, -1).name ?? "");
    if (inside) return null;
    const { catalog, functions } = known();
    const dot = typed.text.lastIndexOf(".");
    const before = typed.text.slice(0, Math.max(dot, 0)).replaceAll("`", "").toLowerCase();
    const named = reads(statementAt(c.state, c.pos)?.text ?? "", catalog.tables);
    const columns = (t: KnownTable): Completion[] => [
      ...t.partition.map(([n, type]) => ({ label: n, apply: quoted(n), detail: `${type}, partition`, type: "property", boost: 30 })),
      ...t.columns.map(([n, type]) => ({ label: n, apply: quoted(n), detail: type, type: "property", boost: 30 })),
    ];
    const table = (t: KnownTable): Completion => ({ label: t.name, apply: quoted(t.name), detail: "table", type: "class", boost: 20 });
    let options: Completion[];
    if (dot >= 0) {
      const t = named.get(before);
      options = t ? columns(t) : catalog.tables.filter((x) => x.database === before).map(table);
    } else {
      const home = catalog.tables.filter((t) => t.database === "default");
      const seen = new Set<string>();
      options = [
        ...(named.size ? [...named.values()] : catalog.tables.slice(0, mostTables)).flatMap(columns).filter((o) => !seen.has(o.label) && seen.add(o.label)),
        ...[...named.keys()].filter((a) => !home.some((t) => t.name === a)).map((a) => ({ label: a, detail: "alias", type: "class", boost: 10 })),
        ...home.map(table),
        ...catalog.databases.map((d) => ({ label: d, apply: `${quoted(d)}.`, detail: "database", type: "namespace", boost: 5 })),
        ...functions.filter((f) => /^\w+$/.test(f)).map((f) => ({ label: f, apply: `${f}(`, detail: "function", type: "function" })),
        ...`${words} ${types}`.split(" ").map((w) => ({ label: w, type: "keyword", boost: -10 })),
      ];
    }
    return { from: typed.from + dot + 1, options, validFor: /^[\w`]*$/ };
  };
}

const look = HighlightStyle.define([
  { tag: tags.keyword, class: "kw" }, { tag: tags.typeName, class: "kw" }, { tag: tags.string, class: "str" }, { tag: tags.comment, class: "com" },
]);

export interface Actions {
  run: () => void;
  cancel: () => void;
  changed: (text: string) => void; // after each change
  moved: () => void; // the text or the cursor
}

// While the list of completions is open, the arrow keys move in it and not between lines.
const completing = { role: "combobox", "aria-expanded": "true", "aria-multiline": "false" };

/** open makes an editor in parent. nonce lets its style sheet pass the content security policy. */
export function open(parent: HTMLElement, text: string, known: () => Known, actions: Actions): EditorView {
  const nonce = document.querySelector<HTMLScriptElement>("script[src]")?.nonce ?? "";
  const run = (f: () => void) => () => {
    f();
    return true;
  };
  return new EditorView({
    parent,
    state: EditorState.create({
      doc: text,
      extensions: [
        EditorView.cspNonce.of(nonce),
        keymap.of([{ key: "Mod-Enter", run: run(actions.run) }, { key: "Mod-.", run: run(actions.cancel) }]),
        basicSetup,
        EditorView.lineWrapping,
        sql({ dialect: hive }),
        autocompletion({ override: [complete(known)], activateOnTyping: true }),
        syntaxHighlighting(look),
        marked,
        EditorView.contentAttributes.of({ "aria-label": "Statement", tabindex: "0", spellcheck: "false", autocapitalize: "off" }),
        EditorView.contentAttributes.of((view) => (currentCompletions(view.state).length ? completing : null)),
        EditorView.updateListener.of((u) => {
          if (u.docChanged) actions.changed(u.state.doc.toString());
          if (u.docChanged || u.selectionSet) actions.moved();
        }),
      ],
    }),
  });
}

/** proposal is the name that a hint such as `did you mean "year"?` offers. */
export const proposal = (hint?: string) => /^did you mean "([^"]+)"/.exec(hint ?? "")?.[1];

/** underline marks the place of a fault of the statement at from; none takes the mark away. */
export function underline(view: EditorView, from: number, fault?: Fault) {
  const list: Diagnostic[] = [];
  const size = view.state.doc.length;
  if (fault && fault.end > fault.start && from + fault.start < size)
    list.push({
      from: from + fault.start, to: Math.min(from + fault.end, size), severity: "error", message: fault.message + (fault.hint ? `: ${fault.hint}` : ""),
    });
  view.dispatch(setDiagnostics(view.state, list));
}
