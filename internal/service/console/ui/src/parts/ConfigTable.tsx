import { Fragment, useState } from "react";
import type { Config, ConfigChange, ConfigList } from "../api/types.ts";
import { useCluster } from "../lib/cluster.ts";
import type { Loaded } from "../lib/load.ts";
import { configValue, read } from "../lib/parse.ts";
import { formatAmount, isUnlimited } from "../lib/units.ts";
import { useQuery } from "../lib/url.ts";
import { disabledBy } from "../lib/permissions.ts";
import { ChangeDialog, fieldError } from "./ChangeDialog.tsx";
import css from "./ConfigTable.module.css";
import { Check, Field, Search } from "./Field.tsx";
import { Show } from "./Page.tsx";
import { PlainTable } from "./Plain.tsx";
import { Term } from "./Term.tsx";
import { TextField } from "./TextField.tsx";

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

/**
 * Lists and edits the configs of a topic or a broker, with their documentation. own lists the sources that count as overrides, starting
 * with the one that path changes.
 */
export function ConfigTable({ loaded, path, own }: { loaded: Loaded<ConfigList>; path: string; own: string[] }) {
  const { denied } = useCluster();
  const [query, setQuery] = useQuery();
  const [editing, setEditing] = useState<Config>();

  const words = (query.get("config") ?? "").toLowerCase().split(/\s+/).filter(Boolean);
  const overridesOnly = query.get("set") === "1";
  const isOverride = (config: Config) => own.includes(config.source);
  const mentions = (config: Config, word: string) => config.name.includes(word) || (config.doc ?? "").toLowerCase().includes(word);
  const matches = (config: Config) => words.every((word) => mentions(config, word)) && (!overridesOnly || isOverride(config));
  const resource = own.includes("topic") ? "topic" : "cluster";

  return (
    <div className="stack">
      <div className="row">
        <Search label="Search configs" value={query.get("config") ?? ""} onChange={(q) => setQuery({ config: q }, true)} />
        <Check label="Overrides only" checked={overridesOnly} onChange={(on) => setQuery({ set: on ? "1" : null }, true)} />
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
                {list.map((config) => (
                  <tr key={config.name}>
                    <td>
                      <span className={css.name}>{config.name}</span>
                      {config.doc && <div className={css.doc}>{config.doc}</div>}
                    </td>
                    <td className={`${css.value} ${isOverride(config) ? css.set : ""}`}>
                      <Value config={config} />
                    </td>
                    <td className={isOverride(config) ? "nowrap" : "nowrap muted"}>{sources[config.source]}</td>
                    <td className="num nowrap">
                      {config.readOnly ? (
                        <span className="muted">requires restart</span>
                      ) : (
                        <button
                          type="button"
                          className="btn small"
                          {...disabledBy(denied(resource, "ALTER_CONFIGS"))}
                          aria-label={`Change ${config.name}`}
                          onClick={() => setEditing(config)}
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
          isSet={editing.source === own[0]}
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
  const subjects = [...new Set(others.map((c) => c.subject))].sort((a, b) => subjectRank(a) - subjectRank(b) || a.localeCompare(b));
  for (const subject of subjects) {
    groups.set(
      subject,
      others.filter((c) => c.subject === subject),
    );
  }
  return [...groups].filter(([, list]) => list.length > 0);
}

/** Ranks frequently changed categories first and "Other" last. */
function subjectRank(subject: string): number {
  const rank = ["Retention", "Records", "Replication", "Compaction"].indexOf(subject);
  if (rank >= 0) return rank;
  return subject === "Other" ? 99 : 50;
}

/** Shows a config value in human-readable form, with the raw value below it. */
function Value({ config }: { config: Config }) {
  if (config.sensitive) return <span className="muted">hidden</span>;
  if (config.value === null || config.value === "") return <span className="muted">{config.value === null ? "–" : "empty"}</span>;

  const amount = isUnlimited(config.value, config.unit) ? "unlimited" : formatAmount(config.value, config.unit);
  return amount ? (
    <>
      {amount}
      <div className="muted">
        <code>{config.value}</code>
      </div>
    </>
  ) : (
    <code>{config.value}</code>
  );
}

interface EditProps {
  config: Config;
  path: string;
  isSet: boolean;
  onClose: () => void;
  onDone: () => void;
}

/** Formats the value of a config or of a synonym, which can have another unit. */
function readable({ name, value }: { name: string; value: string | null }): string {
  return formatAmount(value, name.split(".").at(-1)) ?? (value || "empty");
}

function EditConfig({ config, path, isSet, onClose, onDone }: EditProps) {
  const [text, setText] = useState(formatAmount(config.value, config.unit) ?? config.value ?? "");
  const parsed = config.sensitive ? { value: text } : read(text, configValue(config));
  const value = parsed.value ?? "";
  const [unset, setUnset] = useState(false);

  const body: ConfigChange = unset ? { unset: [config.name] } : { set: { [config.name]: value } };
  // Synonyms are in order of precedence, so this one takes effect if the config is unset.
  const fallback = config.synonyms.find((s) => s.source !== config.source);

  const hints = [
    config.rule,
    config.unit && `in ${config.unit}`,
    formatAmount("1024", config.unit) && `or with a unit such as ${config.unit === "bytes" ? "1 GiB" : "7 days"}`,
    config.default !== null && `default ${readable({ ...config, value: config.default })}`,
  ].filter(Boolean);
  const changed = !parsed.error && value !== (config.value ?? "");

  return (
    <ChangeDialog
      title={config.name}
      action={unset ? "Unset" : "Set"}
      checkRisks
      onClose={onClose}
      onDone={onDone}
      fields={[`configs.${config.name}`]}
      waiting="Enter a new value."
      change={unset || changed ? { method: "PATCH", path, body } : undefined}
    >
      {(dryRun) => (
        <>
          <p>{config.doc}</p>
          {config.values.length > 0 && config.type !== "list" ? (
            <Field label="Value" error={fieldError(dryRun, `configs.${config.name}`)} hint={hints.join(", ")}>
              <select className="input" data-first disabled={unset} value={text} onChange={(e) => setText(e.target.value)}>
                {[...new Set([...config.values, config.value ?? ""])].map((v) => (
                  <option key={v}>{v}</option>
                ))}
              </select>
            </Field>
          ) : (
            <TextField
              label="Value"
              input={{ text, setText, ...(unset ? {} : parsed) }}
              error={fieldError(dryRun, `configs.${config.name}`)}
              hint={hints.join(", ")}
              className="input mono"
              data-first
              disabled={unset}
              type={config.sensitive ? "password" : "text"}
            />
          )}
          {isSet && (
            <Check
              label={`Unset (revert to ${fallback?.value ? readable(fallback) : (config.default ?? "the default")})`}
              checked={unset}
              onChange={setUnset}
            />
          )}
        </>
      )}
    </ChangeDialog>
  );
}
