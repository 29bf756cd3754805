import { useState } from "react";
import { useLocation } from "wouter";
import { get } from "../../api/client.ts";
import type { ConfigDoc, NewTopic, TopicDefaults } from "../../api/types.ts";
import { api, to, useCluster } from "../../lib/cluster.ts";
import { useLoad } from "../../lib/load.ts";
import { parseAmount, formatAmount } from "../../lib/units.ts";
import { ChangeDialog, fieldError } from "../../parts/ChangeDialog.tsx";
import { Field } from "../../parts/Field.tsx";
import { Icon } from "../../parts/Icon.tsx";
import { Note } from "../../parts/Status.tsx";
import { Term } from "../../parts/Term.tsx";

/** Validates a topic name like org.apache.kafka.common.internals.Topic. */
function nameProblem(name: string): string | undefined {
  if (name === "." || name === "..") return 'A topic name cannot be "." or "..".';
  if (name.length > 249) return "A topic name can have at most 249 characters.";
  if (name && !/^[a-zA-Z0-9._-]+$/.test(name)) return 'A topic name can contain only letters, digits, ".", "_" and "-".';
  return undefined;
}

/** Creates a topic. Each field shows its constraints and its default value. */
export function CreateTopic({ onClose }: { onClose: () => void }) {
  const { id } = useCluster();
  const [, navigate] = useLocation();
  const [name, setName] = useState("");
  const [partitions, setPartitions] = useState("");
  const [factor, setFactor] = useState("");
  const [configs, setConfigs] = useState<[string, string][]>([]);
  const defaults = useLoad(`defaults/${id}`, (signal) => get<TopicDefaults>(api(id, "/topic-defaults"), {}, signal)).data;

  const nameError = nameProblem(name);
  const isPositiveInteger = Number.isInteger(Number(partitions)) && Number(partitions) > 0;
  const partitionsError = partitions && !isPositiveInteger ? "Must be a positive integer." : undefined;

  const filledIn = configs.filter(([key, value]) => key && value);
  // -1 selects the broker's default.
  const body: NewTopic = {
    name,
    partitions: partitions ? Number(partitions) : -1,
    replicationFactor: factor ? Number(factor) : -1,
    configs: Object.fromEntries(filledIn.map(([key, value]) => [key, parseAmount(value, unitOf(defaults?.configs, key))])),
  };

  return (
    <ChangeDialog
      title="Create topic"
      action="Create"
      onClose={onClose}
      change={name && !nameError && !partitionsError ? { method: "POST", path: api(id, "/topics"), body } : undefined}
      fields={["name", "partitions", "replicationFactor", ...configs.map(([k]) => `configs.${k}`)]}
      onDone={() => setTimeout(() => navigate(to.topic(id, name)))} // after onClose, which navigates too
    >
      {(dryRun) => (
        <>
          <Field label="Name" error={nameError ?? fieldError(dryRun, "name")} hint="Letters, digits, . _ and -">
            <input
              className="input"
              data-first
              autoComplete="off"
              spellCheck={false}
              value={name}
              onChange={(e) => setName(e.target.value.trim())}
            />
          </Field>
          <div className="fields">
            <Field
              label="Partitions"
              error={partitionsError ?? fieldError(dryRun, "partitions")}
              hint={defaults ? `Default: ${defaults.partitions}. Can be increased later, but not decreased` : undefined}
            >
              <input
                className="input"
                inputMode="numeric"
                placeholder={String(defaults?.partitions ?? 1)}
                value={partitions}
                onChange={(e) => setPartitions(e.target.value)}
              />
            </Field>
            <Field
              label="Replication factor"
              error={fieldError(dryRun, "replicationFactor")}
              hint={defaults ? `Default: ${defaults.replicationFactor}. Maximum: ${defaults.brokers}` : undefined}
            >
              <input
                className="input"
                inputMode="numeric"
                placeholder={String(defaults?.replicationFactor ?? 1)}
                value={factor}
                onChange={(e) => setFactor(e.target.value)}
              />
            </Field>
          </div>
          <p className="muted">
            Learn about <Term name="partition">partitions</Term>, <Term name="replica">replicas</Term>,{" "}
            <Term name="retention">retention</Term> and <Term name="compaction">compaction</Term>.
          </p>
          {configs.map(([key, value], i) => (
            <ConfigLine
              key={i}
              docs={defaults?.configs ?? []}
              name={key}
              value={value}
              error={key ? fieldError(dryRun, `configs.${key}`) : undefined}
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

/** Returns the unit of a config, for parseAmount(). */
export const unitOf = (docs: ConfigDoc[] | undefined, name: string) => docs?.find((d) => d.name === name)?.unit;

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
      {error && <Note level="bad">{error}</Note>}
      {doc?.doc && (
        <p className="muted">
          {doc.doc} {doc.rule}
        </p>
      )}
    </div>
  );
}
