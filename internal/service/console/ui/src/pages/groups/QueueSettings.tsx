import { useState } from "react";
import { Link } from "wouter";
import { seg } from "../../api/client.ts";
import type { GroupConfigChange, Queue } from "../../api/types.ts";
import { api, to, useCluster } from "../../lib/cluster.ts";
import { parseCount, parseMs, type Parser, read } from "../../lib/parse.ts";
import { formatAmount } from "../../lib/units.ts";
import { ChangeDialog, fieldError } from "../../parts/ChangeDialog.tsx";
import { Field } from "../../parts/Field.tsx";
import { Facts } from "../../parts/Plain.tsx";
import { inputOf, TextField } from "../../parts/TextField.tsx";
import { TopicInput } from "../../parts/TopicInput.tsx";

const keys = {
  order: "share.delivery.order",
  attempts: "share.delivery.count.limit",
  backoff: "share.retry.backoff.ms",
  maxBackoff: "share.retry.backoff.max.ms",
  duration: "share.retry.duration.ms",
  lock: "share.record.lock.duration.ms",
  failed: "share.failed.records",
  topic: "errors.deadletterqueue.topic.name",
};

/** The settings that are typed as a number or a duration. */
const amounts = [
  { key: keys.attempts, label: "Attempts", hint: "Deliveries before a record has failed" },
  { key: keys.lock, label: "Lock duration", hint: "How long a member may hold a record" },
  { key: keys.backoff, label: "Retry backoff", hint: "Wait before the first retry; 0 for none" },
  { key: keys.maxBackoff, label: "Maximum backoff", hint: "The backoff doubles up to this" },
  { key: keys.duration, label: "Retry duration", hint: "With key order, how long a failing key outlasts its attempts" },
];

const unitOf = (key: string) => (key.endsWith(".ms") ? "ms" : undefined);

function parserOf(key: string): Parser {
  if (key === keys.attempts) return parseCount;
  return unitOf(key) ? (text) => parseMs(text === "none" ? "0" : text) : (value) => ({ value });
}

/** Returns a config as a person would type it, or "" if the brokers do not report it. */
const textOf = (configs: Queue["configs"], key: string) => formatAmount(configs[key], unitOf(key)) ?? configs[key] ?? "";

function backoffText(configs: Queue["configs"]): string {
  const backoff = Number(configs[keys.backoff] ?? 0);
  if (backoff === 0) return "none";
  const doubles = Number(configs[keys.maxBackoff]) > backoff;
  return textOf(configs, keys.backoff) + (doubles ? `, up to ${textOf(configs, keys.maxBackoff)}` : "");
}

/** Shows a share group's order, attempts, backoff, lock duration and dead-letter topic. Hidden configs are left out. */
export function QueueSettings({ queue }: { queue: Queue }) {
  const { configs } = queue;
  const known = keys.attempts in configs;
  return (
    <Facts
      facts={[
        known && ["Order", configs[keys.order] === "key" ? "by key" : "none"],
        known && ["Attempts", textOf(configs, keys.attempts)],
        known && ["Retry backoff", backoffText(configs)],
        configs[keys.order] === "key" && keys.duration in configs && ["Retry duration", textOf(configs, keys.duration)],
        known && ["Lock duration", textOf(configs, keys.lock)],
        (known || Boolean(queue.deadLetters)) && ["Dead-letter topic", <DeadLetterTopic queue={queue} />],
      ]}
    />
  );
}

function DeadLetterTopic({ queue }: { queue: Queue }) {
  const { id } = useCluster();
  const { deadLetters: topic, configs } = queue;
  if (!topic) {
    // Only a partition's leader knows the automatic topic.
    const reported = queue.partitions.some((p) => p.ready !== null);
    return configs[keys.failed] === "keep" && !reported ? "not known yet" : "none";
  }

  const automatic = configs[keys.topic] === "";
  return (
    <>
      {queue.deadLettersExist ? <Link href={to.topic(id, topic, "dead-letters")}>{topic}</Link> : topic}{" "}
      {automatic && <small className="muted">{queue.deadLettersExist ? "automatic" : "created when needed"}</small>}
    </>
  );
}

/** Returns the request for the edited fields, or undefined if there are none or one is invalid. An empty field restores the default. */
function changeOf(configs: Queue["configs"], edits: Record<string, string>): GroupConfigChange | undefined {
  const edited = Object.entries(edits).filter(([key, text]) => text.trim() !== textOf(configs, key));
  if (edited.length === 0) return undefined;

  const change = { set: {} as Record<string, string>, unset: [] as string[], deadLetterTopic: "" };
  for (const [key, text] of edited) {
    const { value, error } = read(text, parserOf(key));
    if (error) return undefined;
    if (!value) change.unset.push(key);
    else if (key === keys.topic) change.deadLetterTopic = value;
    else change.set[key] = value;
  }
  return change;
}

interface DialogProps {
  group: string;
  queue: Queue;
  onClose: () => void;
  onDone: () => void;
}

/** Changes the settings that QueueSettings shows. */
export function QueueSettingsDialog({ group, queue, onClose, onDone }: DialogProps) {
  const { id } = useCluster();
  const [configs] = useState(queue.configs); // not updated, so that only the user's own edits are sent
  const [edits, setEdits] = useState<Record<string, string>>({});
  const body = changeOf(configs, edits);

  const value = (key: string) => edits[key] ?? textOf(configs, key);
  const edit = (key: string, text: string) => setEdits({ ...edits, [key]: text });

  return (
    <ChangeDialog
      title={`Settings of ${group}`}
      action="Save"
      wide
      onClose={onClose}
      onDone={onDone}
      fields={["deadLetterTopic", ...amounts.map(({ key }) => `configs.${key}`)]}
      waiting="Change a setting."
      change={body && { method: "PATCH", path: api(id, `/groups/${seg(group)}/configs`), body }}
    >
      {(dryRun) => (
        <>
          <div className="fields">
            <Field label="Order" hint="By key, a record waits for earlier ones with its key">
              <select className="input" value={value(keys.order)} onChange={(e) => edit(keys.order, e.target.value)}>
                {value(keys.order) === "" && <option value="">Not known</option>}
                <option value="none">None</option>
                <option value="key">By key</option>
              </select>
            </Field>
            {amounts.map(({ key, label, hint }) => (
              <TextField
                key={key}
                label={label}
                hint={hint}
                input={inputOf(value(key), (text) => edit(key, text), parserOf(key))}
                error={fieldError(dryRun, `configs.${key}`)}
              />
            ))}
          </div>
          <Field
            label="Dead-letter topic"
            hint="A topic that you name gets copies of failed records"
            error={fieldError(dryRun, "deadLetterTopic")}
          >
            <TopicInput
              value={value(keys.topic)}
              placeholder={configs[keys.failed] === "keep" ? "automatic" : "none"}
              onChange={(topic) => edit(keys.topic, topic)}
            />
          </Field>
          <p className="muted">Clear a field to restore its default. Durations can have a unit, such as 5 seconds.</p>
          {body?.deadLetterTopic && dryRun.result && <p>{dryRun.result.message}</p>}
        </>
      )}
    </ChangeDialog>
  );
}
