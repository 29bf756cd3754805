import { useEffect, useRef, useState } from "react";
import { Link } from "wouter";
import { basePath } from "../../api/base.ts";
import { ApiError, post, seg } from "../../api/client.ts";
import type { PayloadPart, SchemaCheck, SchemaCheckResult } from "../../api/types.ts";
import { api, to, useCluster } from "../../lib/cluster.ts";
import { count, plural } from "../../lib/format.ts";
import { messageId } from "../../lib/message.ts";
import { Field } from "../../parts/Field.tsx";
import { Note } from "../../parts/Status.tsx";
import { TopicInput } from "../../parts/TopicInput.tsx";
import css from "./Schemas.module.css";
import type { SchemaText } from "./schemas.ts";

interface Props {
  schema: SchemaText;
  /** The topic and part that are selected until the user chooses others. */
  topic?: string;
  part?: PayloadPart;
  /** Opens links in a new tab, so that an unsaved form is not lost. */
  newTab?: boolean;
}

/** Checks a schema against the newest records of a topic. A result is shown only while its inputs are unchanged. */
export function RecordCheck({ schema, newTab, ...defaults }: Props) {
  const { id } = useCluster();
  const [chosen, setChosen] = useState<{ topic?: string; part?: PayloadPart }>({});
  const [records, setRecords] = useState(1000);
  // The check that was started for key. It is still running if it has neither a result nor an error.
  const [outcome, setOutcome] = useState<{ key: string; result?: SchemaCheckResult; error?: ApiError }>();
  const running = useRef<AbortController>(undefined);

  const topic = chosen.topic ?? defaults.topic ?? "";
  const part = chosen.part ?? defaults.part ?? "value";
  const body: SchemaCheck = { ...schema, part, records };
  const key = JSON.stringify([topic, body]);

  // The effect is only a cleanup: it abandons the check when an input changes or the component unmounts.
  useEffect(
    () => () => {
      running.current?.abort();
      setOutcome(undefined);
    },
    [key],
  );

  const run = () => {
    const abort = new AbortController();
    running.current = abort;
    setOutcome({ key });
    post<SchemaCheckResult>(api(id, `/topics/${seg(topic)}/schema-check`), body, {}, abort.signal).then(
      (result) => abort.signal.aborted || setOutcome({ key, result }),
      (e: unknown) => abort.signal.aborted || setOutcome({ key, error: ApiError.of(e) }),
    );
  };

  const current = outcome?.key === key ? outcome : undefined;
  const busy = current !== undefined && !current.result && !current.error;
  const ready = topic !== "" && schema.schema.trim() !== "" && !busy;

  return (
    <div className="stack">
      <div
        className={css.controls}
        role="group"
        aria-label="Records to check"
        onKeyDown={(e) => {
          if (e.key !== "Enter" || !(e.target instanceof HTMLInputElement)) return;
          e.preventDefault(); // it would submit an enclosing form
          if (ready) run();
        }}
      >
        <Field label="Topic">
          <TopicInput value={topic} onChange={(name) => setChosen({ ...chosen, topic: name })} />
        </Field>
        <Field label="Part">
          <select className="input" value={part} onChange={(e) => setChosen({ ...chosen, part: e.target.value as PayloadPart })}>
            <option value="value">Values</option>
            <option value="key">Keys</option>
          </select>
        </Field>
        <Field label="Newest records">
          <select className="input" value={records} onChange={(e) => setRecords(Number(e.target.value))}>
            {[100, 1000, 10_000, 100_000].map((n) => (
              <option key={n} value={n}>
                {count(n)}
              </option>
            ))}
          </select>
        </Field>
        <button type="button" className="btn" disabled={!ready} onClick={run}>
          {busy ? "Checking…" : "Check records"}
        </button>
      </div>
      {current?.error && (
        <Note level="bad">
          {current.error.message} {current.error.hint}
        </Note>
      )}
      {current?.result && <Result topic={topic} part={part} result={current.result} newTab={newTab} />}
    </div>
  );
}

function Summary({ part, result }: { part: PayloadPart; result: SchemaCheckResult }) {
  const { checked, unreadable } = result;
  if (checked === 0) return <Note level="info">The topic has no records to check.</Note>;

  const nulls = result.null > 0 && ` ${plural(result.null, `${part} is`, `${part}s are`)} null.`;
  if (unreadable === 0) {
    return (
      <Note level="good">
        This schema can read {checked === 1 ? "the 1 record" : `all ${count(checked)} records`} checked.{nulls}
      </Note>
    );
  }
  return (
    <Note level="warning">
      This schema cannot read {count(unreadable)} of {plural(checked, "record")} checked.{nulls}
    </Note>
  );
}

function Result({ topic, part, result, newTab }: { topic: string; part: PayloadPart; result: SchemaCheckResult; newTab?: boolean }) {
  const { id } = useCluster();
  const link = (href: string, text: string) =>
    newTab ? (
      <a href={basePath + href} target="_blank" rel="noreferrer">
        {text}
      </a>
    ) : (
      <Link href={href}>{text}</Link>
    );

  return (
    <div className="stack" role="status">
      <Summary part={part} result={result} />
      {result.warnings.map((w) => (
        <Note key={w} level="warning">
          {w}
        </Note>
      ))}
      {result.problems.map((problem) => (
        <div key={`${problem.schemaId}/${problem.reason}`} className={`stack tight ${css.box}`}>
          <p className={css.subject}>
            <strong>
              {plural(problem.count, "record")}
              {problem.schemaId && ` with schema ${problem.schemaId}`}:
            </strong>{" "}
            {problem.reason}
          </p>
          {problem.examples.map((example) => (
            <div key={messageId(example)} className={css.example}>
              {link(`${to.topic(id, topic)}?message=${messageId(example)}`, `Partition ${example.partition}, offset ${example.offset}`)}
              <code className="clip" data-preview title={example.data}>
                {example.data}
              </code>
            </div>
          ))}
        </div>
      ))}
      <div className="stack tight">
        <strong>Groups that consume {topic}</strong>
        {result.groups.length === 0 ? (
          <p className="muted">No groups found.</p>
        ) : (
          <ul className={css.list}>
            {result.groups.map((group) => (
              <li key={group.name}>
                {link(to.group(id, group.name), group.name)}{" "}
                <span className="muted">
                  {group.members < 0 ? "hidden members" : plural(group.members, "member")}
                  {group.lag !== "-1" && `, lag ${count(group.lag)}`}
                </span>
              </li>
            ))}
          </ul>
        )}
      </div>
    </div>
  );
}
