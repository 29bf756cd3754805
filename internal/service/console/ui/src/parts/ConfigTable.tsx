import { Fragment, useState } from "react";
import type { Config, ConfigChange, ConfigList } from "../api/types.ts";
import { useCluster } from "../lib/cluster.ts";
import type { Loaded } from "../lib/load.ts";
import { parseAmount, formatAmount, isUnlimited } from "../lib/units.ts";
import { useQuery } from "../lib/url.ts";
import { disabledBy } from "../lib/permissions.ts";
import { ChangeDialog, fieldError } from "./ChangeDialog.tsx";
import css from "./ConfigTable.module.css";
import { Check, Field, Search } from "./Field.tsx";
import { Show } from "./Page.tsx";
import { PlainTable } from "./Plain.tsx";
import { Term } from "./Term.tsx";

const sources: Record<string, string> = {
  topic: "this topic",
  broker: "this broker",
  cluster: "all brokers",
  static: "configuration file",
  default: "default",
  group: "this group",
  "client-metrics": "client metrics",
  logger: "logger",
  unknown: "unknown",
};

/** Lists and edits the configs of a topic or a broker, with their documentation. own lists the sources that count as overrides. */
export function ConfigTable({ loaded, path, own }: { loaded: Loaded<ConfigList>; path: string; own: string[] }) {
  const { denied } = useCluster();
  const [query, set] = useQuery();
  const [editing, setEditing] = useState<Config>();

  const words = (query.get("config") ?? "").toLowerCase().split(/\s+/).filter(Boolean);
  const onlySet = query.get("set") === "1";
  const matches = (c: Config) =>
    words.every((w) => c.name.includes(w) || (c.doc ?? "").toLowerCase().includes(w)) && (!onlySet || own.includes(c.source));

  return (
    <div className="stack">
      <div className="row">
        <Search label="Search configs" value={query.get("config") ?? ""} onChange={(q) => set({ config: q }, true)} />
        <Check label="Overrides only" checked={onlySet} onChange={(on) => set({ set: on ? "1" : null }, true)} />
      </div>
      <Show of={loaded}>
        {({ configs }) => (
          <PlainTable
            label="Configs"
            fixedOrder
            rows={bySubject(configs.filter(matches), own)}
            columns={[{ title: "Name" }, { title: "Value" }, { title: "Source", head: <Term name="source">Source</Term> }, { title: "" }]}
          >
            {([subject, list]) => (
              <Fragment key={subject}>
                <tr>
                  <th colSpan={4} scope="rowgroup" className={css.subject}>
                    {subject}
                  </th>
                </tr>
                {list.map((c) => (
                  <tr key={c.name}>
                    <td>
                      <span className={css.name}>{c.name}</span>
                      {c.doc && <div className={css.doc}>{c.doc}</div>}
                    </td>
                    <td className={`${css.value} ${own.includes(c.source) ? css.set : ""}`}>
                      <Value config={c} />
                    </td>
                    <td className={own.includes(c.source) ? "nowrap" : "nowrap muted"}>{sources[c.source]}</td>
                    <td className="num nowrap">
                      {c.readOnly ? (
                        <span className="muted">requires restart</span>
                      ) : (
                        <button
                          type="button"
                          className="btn small"
                          {...disabledBy(denied(own.includes("topic") ? "topic" : "cluster", "ALTER_CONFIGS"))}
                          aria-label={`Change ${c.name}`}
                          onClick={() => setEditing(c)}
                        >
                          Change
                        </button>
                      )}
                    </td>
                  </tr>
                ))}
              </Fragment>
            )}
          </PlainTable>
        )}
      </Show>
      {editing && (
        <EditConfig
          config={editing}
          path={path}
          isSet={own.includes(editing.source)}
          onClose={() => setEditing(undefined)}
          onDone={loaded.reload}
        />
      )}
    </div>
  );
}

/** Groups configs by category, with overrides first. */
function bySubject(configs: Config[], own: string[]): [string, Config[]][] {
  const groups = new Map<string, Config[]>([["Overrides", configs.filter((c) => own.includes(c.source))]]);
  const others = configs.filter((c) => !own.includes(c.source));
  for (const subject of [...new Set(others.map((c) => c.subject))].sort((a, b) => subjectRank(a) - subjectRank(b) || a.localeCompare(b))) {
    groups.set(
      subject,
      others.filter((c) => c.subject === subject),
    );
  }
  return [...groups].filter(([, list]) => list.length > 0);
}

/** Ranks frequently changed categories first and "Other" last. */
const subjectRank = (subject: string) =>
  ["Retention", "Records", "Replication", "Compaction"].indexOf(subject) + 1 || (subject === "Other" ? 99 : 50);

/** Shows a config value in human-readable form, with the raw value below it. */
function Value({ config: c }: { config: Config }) {
  if (c.sensitive) return <span className="muted">hidden</span>;
  if (c.value === null || c.value === "") return <span className="muted">{c.value === null ? "–" : "empty"}</span>;

  const words = isUnlimited(c.value, c.unit) ? "unlimited" : formatAmount(c.value, c.unit);
  return words ? (
    <>
      {words}
      <div className="muted">
        <code>{c.value}</code>
      </div>
    </>
  ) : (
    <code>{c.value}</code>
  );
}

interface EditProps {
  config: Config;
  path: string;
  isSet: boolean;
  onClose: () => void;
  onDone: () => void;
}

function EditConfig({ config: c, path, isSet, onClose, onDone }: EditProps) {
  const [text, setText] = useState(formatAmount(c.value, c.unit) ?? c.value ?? "");
  const value = parseAmount(text, c.unit);
  const [unset, setUnset] = useState(false);

  const body: ConfigChange = unset ? { unset: [c.name] } : { set: { [c.name]: value } };
  // Synonyms are in order of precedence, so this one takes effect if the config is unset.
  const next = c.synonyms.find((s) => s.source !== c.source);

  return (
    <ChangeDialog
      title={c.name}
      action={unset ? "Unset" : "Set"}
      checkRisks
      onClose={onClose}
      onDone={onDone}
      fields={[`configs.${c.name}`]}
      change={unset || value !== (c.value ?? "") ? { method: "PATCH", path, body } : undefined}
    >
      {(dryRun) => (
        <>
          <p>{c.doc}</p>
          <Field
            label="Value"
            error={fieldError(dryRun, `configs.${c.name}`)}
            hint={[
              value !== text && `${value} ${c.unit}`,
              c.rule,
              value === text && c.unit && `in ${c.unit}, or with a unit such as ${c.unit === "bytes" ? "1 GiB" : "7 days"}`,
              c.default !== null && `default ${formatAmount(c.default, c.unit) ?? (c.default || "empty")}`,
            ]
              .filter(Boolean)
              .join(", ")}
          >
            {c.values.length > 0 && c.type !== "list" ? (
              <select className="input" data-first disabled={unset} value={text} onChange={(e) => setText(e.target.value)}>
                {c.values.map((v) => (
                  <option key={v}>{v}</option>
                ))}
              </select>
            ) : (
              <input
                className="input mono"
                data-first
                disabled={unset}
                type={c.sensitive ? "password" : "text"}
                value={text}
                onChange={(e) => setText(e.target.value)}
              />
            )}
          </Field>
          {isSet && <Check label={`Unset (revert to ${next?.value ?? c.default ?? "the default"})`} checked={unset} onChange={setUnset} />}
        </>
      )}
    </ChangeDialog>
  );
}
