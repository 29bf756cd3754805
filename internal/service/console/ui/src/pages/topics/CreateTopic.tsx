import { useState } from "react";
import { useLocation } from "wouter";
import { get } from "../../api/client.ts";
import type { ConfigDoc, NewTopic, TopicDefaults } from "../../api/types.ts";
import { api, to, useCluster } from "../../lib/cluster.ts";
import { useLoad } from "../../lib/load.ts";
import { configValue, type Parsed, parseCount, read, valid, withUnit } from "../../lib/parse.ts";
import { formatAmount, isUnlimited } from "../../lib/units.ts";
import { ChangeDialog, fieldError } from "../../parts/ChangeDialog.tsx";
import { Field } from "../../parts/Field.tsx";
import { Icon } from "../../parts/Icon.tsx";
import { Note } from "../../parts/Status.tsx";
import { Term } from "../../parts/Term.tsx";
import { TextField, TrimmedInput, useInput } from "../../parts/TextField.tsx";

/** Validates a topic name like org.apache.kafka.common.internals.Topic. */
function nameProblem(name: string): string | undefined {
  if (name === "." || name === "..") return 'A topic name cannot be "." or "..".';
  if (name.length > 249) return "A topic name can have at most 249 characters.";
  if (name && !/^[a-zA-Z0-9._-]+$/.test(name)) return 'A topic name can contain only letters, digits, ".", "_" and "-".';
  return undefined;
}

const parseRetention = withUnit(
  configValue({ type: "long", unit: "ms" }),
  "Enter a time with its unit, such as 12 hours, or -1 for no limit.",
);

const retentionText = (ms?: string) => (ms === "-1" || isUnlimited(ms, "ms") ? "no limit" : ms && (formatAmount(ms, "ms") ?? `${ms} ms`));

/** Labels what a blank field means. A cluster does not tell every user its defaults. */
const asDefault = (value?: string | number) => (value ? `${value} (default)` : "Cluster default");

/** The values of cleanup.policy, and what they do. */
const policies: Record<string, string> = {
  delete: "Deletes records after the retention time",
  compact: "Keeps the latest record of each key",
  "compact,delete": "Compacts, and deletes old records too",
};

/** The configs that "Add config" does not offer. */
const withOwnField = ["retention.ms", "cleanup.policy", "min.insync.replicas"];

/** Creates a topic. Each field shows its constraints and its default value. */
export function CreateTopic({ onClose }: { onClose: () => void }) {
  const { id } = useCluster();
  const [, navigate] = useLocation();
  const [name, setName] = useState("");
  const partitions = useInput(parseCount);
  const factor = useInput(parseCount);
  const minIsr = useInput(parseCount);
  const retention = useInput(parseRetention);
  const [policy, setPolicy] = useState("");
  const [configs, setConfigs] = useState<[string, string][]>([]);
  const defaults = useLoad(`defaults/${id}`, (signal) => get<TopicDefaults>(api(id, "/topic-defaults"), {}, signal)).data;

  const docs = defaults?.configs ?? [];
  const defaultOf = (config: string) => docs.find((d) => d.name === config)?.default ?? undefined;
  const defaultPolicy = defaultOf("cleanup.policy")?.split(/, */).sort().join(",");

  const isDefault = (config: string, value: string) =>
    value === "" || value === (config === "cleanup.policy" ? defaultPolicy : defaultOf(config));

  // A field that is blank or has its default sets nothing, so that the topic follows the cluster. For the counts, -1 selects the default.
  const fields: [string, string][] = [
    ["retention.ms", retention.value ?? ""],
    ["cleanup.policy", policy],
    ["min.insync.replicas", minIsr.value ?? ""],
  ];
  // A config that the user has added is set even to its default, which pins it.
  const lines = configs.map(([key, text], i): Parsed => {
    const repeated = key !== "" && configs.findIndex(([other]) => other === key) < i;
    return repeated ? { error: `${key} is already listed.` } : readConfig(docs, key, text);
  });
  const added = configs.map(([key], i): [string, string] => [key, lines[i]!.value ?? ""]);
  const overrides = [...fields.filter(([key, value]) => !isDefault(key, value)), ...added.filter(([key, value]) => key && value)];
  const body: NewTopic = {
    name,
    partitions: Number(partitions.value ?? -1),
    replicationFactor: Number(factor.value ?? -1),
    configs: Object.fromEntries(overrides),
  };
  const ready = name !== "" && !nameProblem(name) && valid(partitions, factor, minIsr, retention, ...lines);

  return (
    <ChangeDialog
      title="Create topic"
      action="Create"
      onClose={onClose}
      change={ready ? { method: "POST", path: api(id, "/topics"), body } : undefined}
      fields={["name", "partitions", "replicationFactor", ...overrides.map(([k]) => `configs.${k}`)]}
      onDone={() => setTimeout(() => navigate(to.topic(id, name)))} // after onClose, which navigates too
    >
      {(dryRun) => (
        <>
          <Field label="Name" error={nameProblem(name) ?? fieldError(dryRun, "name")} hint="Letters, digits, . _ and -">
            <TrimmedInput data-first value={name} onChange={setName} />
          </Field>
          <div className="fields">
            <TextField
              label="Partitions"
              input={partitions}
              error={fieldError(dryRun, "partitions")}
              hint="Can be increased, but not decreased"
              inputMode="numeric"
              placeholder={asDefault(defaults?.partitions)}
            />
            <TextField
              label="Replication factor"
              input={factor}
              error={fieldError(dryRun, "replicationFactor")}
              hint={defaults && `Copies of each partition, at most ${defaults.brokers}`}
              inputMode="numeric"
              placeholder={asDefault(defaults?.replicationFactor)}
            />
            <TextField
              label="Minimum in-sync replicas"
              input={minIsr}
              error={fieldError(dryRun, "configs.min.insync.replicas")}
              hint="Needed for a write with acks=all"
              inputMode="numeric"
              placeholder={asDefault(defaultOf("min.insync.replicas"))}
            />
          </div>
          <div className="fields">
            <TextField
              label="Retention"
              input={retention}
              error={fieldError(dryRun, "configs.retention.ms")}
              hint={
                (policy || defaultPolicy) === "compact" ? "Has no effect with the policy compact" : "Such as 12 hours, or -1 for no limit"
              }
              placeholder={asDefault(retentionText(defaultOf("retention.ms")))}
            />
            <Field
              label="Cleanup policy"
              error={fieldError(dryRun, "configs.cleanup.policy")}
              hint={policies[policy || defaultPolicy || ""]}
            >
              <select className="input" value={policy} onChange={(e) => setPolicy(e.target.value)}>
                <option value="">{asDefault(defaultPolicy)}</option>
                {Object.keys(policies).map((p) => (p !== defaultPolicy || p === policy) && <option key={p}>{p}</option>)}
              </select>
            </Field>
          </div>
          <p className="muted">
            Learn about <Term name="partition">partitions</Term>, <Term name="replica">replicas</Term>,{" "}
            <Term name="retention">retention</Term> and <Term name="compaction">compaction</Term>.
          </p>
          {configs.map(([key, value], i) => (
            <ConfigLine
              key={i}
              docs={docs.filter((d) => !withOwnField.includes(d.name))}
              name={key}
              value={value}
              error={lines[i]!.error ?? fieldError(dryRun, `configs.${key}`)}
              onChange={(k, v) => setConfigs(configs.map((c, j) => (j === i ? [k, v] : c)))}
              onRemove={() => setConfigs(configs.filter((_, j) => j !== i))}
            />
          ))}
          <div>
            <button type="button" className="btn small" onClick={() => setConfigs([...configs, ["", ""]])}>
              <Icon name="plus" size={14} /> Add config
            </button>
          </div>
        </>
      )}
    </ChangeDialog>
  );
}

/** Parses the value of a ConfigLine. */
export function readConfig(docs: ConfigDoc[], name: string, text: string): Parsed {
  return read(text, name ? configValue(docs.find((d) => d.name === name)) : () => ({ error: "Select the config for this value." }));
}

interface LineProps {
  docs: ConfigDoc[];
  name: string;
  value: string;
  error?: string;
  onChange: (name: string, value: string) => void;
  onRemove: () => void;
}

/** Edits one topic config, with a suitable input and its documentation. */
export function ConfigLine({ docs, name, value, error, onChange, onRemove }: LineProps) {
  const doc = docs.find((d) => d.name === name);
  const { meaning } = readConfig(docs, name, value);
  return (
    <div className="stack tight">
      <div className="row">
        <select className="input" aria-label="Config" value={name} onChange={(e) => onChange(e.target.value, "")}>
          <option value="">Select a config</option>
          {docs.map((d) => (
            <option key={d.name}>{d.name}</option>
          ))}
        </select>
        {doc && doc.values.length > 0 ? (
          <select className="input" aria-label={`Value of ${name}`} value={value} onChange={(e) => onChange(name, e.target.value)}>
            <option value="">{doc.default ?? ""} (default)</option>
            {doc.values.map((v) => (
              <option key={v}>{v}</option>
            ))}
          </select>
        ) : (
          <input
            className="input grow"
            aria-invalid={Boolean(error) || undefined}
            aria-label={`Value of ${name || "the config"}`}
            placeholder={formatAmount(doc?.default, doc?.unit) ?? doc?.default ?? ""}
            value={value}
            onChange={(e) => onChange(name, e.target.value)}
          />
        )}
        <button type="button" className="btn quiet" aria-label={`Remove ${name || "this config"}`} onClick={onRemove}>
          <Icon name="close" />
        </button>
      </div>
      {meaning && <p role="status">The value is {meaning}.</p>}
      {error && <Note level="bad">{error}</Note>}
      {doc?.doc && (
        <p className="muted">
          {doc.doc} {doc.rule}
        </p>
      )}
    </div>
  );
}
