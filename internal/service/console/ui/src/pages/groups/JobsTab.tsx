import { type ReactNode, useState } from "react";
import { Link, useLocation } from "wouter";
import { post, seg } from "../../api/client.ts";
import type { Group, Job, JobList, JobResult, JobSelection } from "../../api/types.ts";
import { api, to, useCluster } from "../../lib/cluster.ts";
import { count, duration, plural } from "../../lib/format.ts";
import { type Loaded, useLoad } from "../../lib/load.ts";
import { disabledBy } from "../../lib/permissions.ts";
import { dismissConfirmations, toast } from "../../lib/toast.ts";
import { useQuery } from "../../lib/url.ts";
import { ChangeDialog } from "../../parts/ChangeDialog.tsx";
import { Field } from "../../parts/Field.tsx";
import { Section, Show } from "../../parts/Page.tsx";
import { Facts, PlainTable } from "../../parts/Plain.tsx";
import { Note, Status } from "../../parts/Status.tsx";
import { readDeserializers } from "../topic/deserializers.ts";
import { MessagePanel } from "../topic/MessagePanel.tsx";
import css from "../topic/Messages.module.css";

const intervalMs = 3000;
const shownKeyLength = 80;
/** With more, the buttons of a dialog would be out of sight. */
const previewedJobs = 5;

interface JobChange {
  action: "Retry" | "Skip";
  /** Completes the dialog's title. */
  what: string;
  selection: JobSelection;
}

/** Lists the incomplete jobs of a share group, and retries or skips them. Keys are record data, so they stay out of the URL. */
export function JobsTab({ group }: { group: Group }) {
  const { id, denied } = useCluster();
  const [query, setQuery] = useQuery();
  const [typed, setTyped] = useState("");
  const [search, setSearch] = useState<JobSelection>();
  const [change, setChange] = useState<JobChange>();

  const path = api(id, `/groups/${seg(group.name)}/jobs`);
  const list = (selection: JobSelection, signal: AbortSignal) => post<JobList>(`${path}/search`, selection, {}, signal);
  const notable = useLoad(path, (signal) => list({}, signal), intervalMs);
  const holding = useLoad(path, (signal) => list({ holding: true, limit: 10 }, signal), intervalMs);
  // A search reads the whole backlog, so it is repeated only on request.
  const found = useLoad(JSON.stringify([path, search]), async (signal) => search && list(search, signal));
  const reload = () => {
    for (const loaded of [notable, holding, found]) loaded.reload();
  };

  const button = (label: string, opens: JobChange) => (
    <button type="button" className="btn small" {...disabledBy(denied("group", "READ"))} onClick={() => setChange(opens)}>
      {label}…
    </button>
  );
  const forKey = (action: JobChange["action"], selection: JobSelection) =>
    button(`${action} all`, { action, what: "all jobs of a key", selection });
  const actions = (job: Job) => {
    const { topic, partition, offset } = job;
    const one = { what: `offset ${offset} of ${topic}-${partition}`, selection: { topic, partition, offset } };
    return (
      <>
        {(job.state === "retrying" || job.state === "postponed") && button("Retry", { action: "Retry", ...one })}{" "}
        {job.state !== "running" && job.state !== "dead-lettering" && button("Skip", { action: "Skip", ...one })}{" "}
        {job.behind > 0 && job.key !== null && forKey("Skip", keyOf(job))}
      </>
    );
  };
  const findKey = (job: Job) => {
    setTyped(job.key ?? "");
    setSearch(keyOf(job));
  };
  const section = (title: string, loaded: Loaded<JobList | undefined>, empty: string, end?: ReactNode) => (
    <Section title={title} end={end}>
      <Show of={loaded}>
        {(result) =>
          result && (
            <>
              {result.unfinished && <Note level="warning">The search ran out of time, so jobs may be missing.</Note>}
              {result.jobs.length === 0 ? (
                <p className="muted">{empty}</p>
              ) : (
                <JobTable label={title} jobs={result.jobs} actions={actions} onKey={findKey} />
              )}
              {result.more && <p className="muted">There are more than the {count(result.jobs.length)} shown.</p>}
            </>
          )
        }
      </Show>
    </Section>
  );

  // All three requests need the same permissions and brokers, so one error is enough.
  if (!notable.data) return <Show of={notable}>{() => null}</Show>;

  const { counts, deadLetterTopic } = notable.data;
  const [topic = "", record] = query.get("record")?.split("/") ?? [];
  return (
    <div className={`${css.split} ${record ? css.withPanel : ""}`}>
      <div className="stack">
        <Facts
          facts={[
            ["Running", count(counts.running)],
            ["Waiting for a retry", count(counts.waiting)],
            ["Blocked by their key", count(counts.blocked)],
            ["Ready", count(counts.ready)],
            counts.delayed > 0 && ["Delayed", count(counts.delayed)],
            counts.uncommitted > 0 && ["Held by a transaction", count(counts.uncommitted)],
            counts.deadLettering > 0 && ["Being dead-lettered", count(counts.deadLettering)],
          ]}
        />
        <form
          onSubmit={(e) => {
            e.preventDefault();
            if (typed === search?.key) found.reload();
            else setSearch(typed ? { key: typed } : undefined);
          }}
        >
          <Field label="Find jobs by key" hint="Type the whole key, and press Enter.">
            <input className="input" type="search" autoComplete="off" value={typed} onChange={(e) => setTyped(e.target.value)} />
          </Field>
        </form>
        {search &&
          section(
            "Jobs with this key",
            found,
            "No incomplete job has this key.",
            <span className="row">
              {forKey("Retry", search)}
              {forKey("Skip", search)}
            </span>,
          )}
        {section("Keys that hold up the most jobs", holding, "No job waits for another with its key.")}
        {section("Failing and running jobs", notable, "No job is failing or running.")}
        {deadLetterTopic && (
          <p className="muted">
            Skipped jobs go to <Link href={to.topic(id, deadLetterTopic, "dead-letters")}>{deadLetterTopic}</Link>, where you can redrive
            them.
          </p>
        )}
      </div>
      {record && (
        <MessagePanel
          key={`${topic}/${record}`}
          topic={topic}
          partitions={group.offsets.filter((o) => o.topic === topic).length}
          deserializers={readDeserializers(id, topic)}
          selected={record}
          onClose={() => setQuery({ record: null })}
          onSent={reload}
        />
      )}
      {change && <JobDialog path={path} change={change} onClose={() => setChange(undefined)} onDone={reload} />}
    </div>
  );
}

/** Selects the jobs of a topic that have the key of a job. */
const keyOf = ({ topic, key, keyEncoding }: Job): JobSelection => ({ topic, key: key ?? "", keyEncoding });

function keyText({ key, keyEncoding }: Job): string {
  if (!key) return key === null ? "no key" : "empty key";
  return `${key.slice(0, shownKeyLength)}${key.length > shownKeyLength ? "…" : ""}${keyEncoding ? ` (${keyEncoding})` : ""}`;
}

interface TableProps {
  label: string;
  jobs: Job[];
  /** A preview has neither of these, and no links. */
  actions?: (job: Job) => ReactNode;
  onKey?: (job: Job) => void;
}

function JobTable({ label, jobs, actions, onKey }: TableProps) {
  const [path] = useLocation();
  const titles = ["Job", "Key", "State", "Last failure"].map((title) => ({ title }));
  const numbers = ["Attempts", "Age", "Behind"].map((title) => ({ title, num: true }));

  return (
    <PlainTable label={label} rows={jobs} fixedOrder columns={[...titles, ...numbers, actions !== undefined && { title: "Actions" }]}>
      {(job) => {
        const record = `${job.topic}/${job.partition}-${job.offset}`;
        const position = `${job.topic}-${job.partition}, offset ${job.offset}`;
        const wait = Number(job.nextAttemptMs) - Date.now();
        return (
          <tr key={record}>
            <td className="nowrap">
              {actions ? (
                <Link href={`${path}?record=${record}`} title="View the record">
                  {position}
                </Link>
              ) : (
                position
              )}
            </td>
            <td className="mono clip" style={{ minWidth: "24ch" }} title={keyText(job)} data-preview>
              {onKey && job.key !== null ? (
                <button type="button" className="btn small" title={`Find the jobs with the key ${keyText(job)}`} onClick={() => onKey(job)}>
                  {keyText(job)}
                </button>
              ) : (
                keyText(job)
              )}
            </td>
            <td className="wrap">
              <Status level={job.lastFailure ? "warning" : "none"}>{job.state}</Status>
              <div className="muted">{wait > 0 ? `in ${duration(wait)}` : job.worker}</div>
            </td>
            <td className="wrap">{job.lastFailure}</td>
            <td className="num">{job.attempts}</td>
            <td className="num">{duration(job.ageMs)}</td>
            <td className="num">{count(job.behind)}</td>
            {actions && <td className="nowrap">{actions(job)}</td>}
          </tr>
        );
      }}
    </PlainTable>
  );
}

function JobDialog({ path, change, onClose, onDone }: { path: string; change: JobChange; onClose: () => void; onDone: () => void }) {
  const { action, what, selection } = change;
  const done = (result: JobResult) => {
    if (result.problem) {
      dismissConfirmations(); // the dialog has announced a success
      toast("bad", `${result.message} ${result.problem}`);
    }
    onDone();
  };

  return (
    <ChangeDialog<JobResult>
      title={`${action} ${what}`}
      action={action}
      danger={action === "Skip"}
      wide
      needsPreview
      change={{ method: "POST", path: `${path}/${action.toLowerCase()}`, body: selection }}
      finalBody={(preview) => ({ ...selection, seen: preview?.seen })}
      onClose={onClose}
      onDone={done}
    >
      {({ result, error }) =>
        result ? (
          <>
            <Note level="info">{result.message}</Note>
            {result.jobs.length > 0 && <JobTable label="Selected jobs" jobs={result.jobs.slice(0, previewedJobs)} />}
            {result.jobs.length > previewedJobs && <p className="muted">The table has the first {plural(previewedJobs, "job")}.</p>}
          </>
        ) : (
          !error && <p role="status">Searching for the jobs…</p>
        )
      }
    </ChangeDialog>
  );
}
