import { useState } from "react";
import { get } from "../../api/client.ts";
import type { Backup, Backups, NewBackup } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { ago, count, duration, time } from "../../lib/format.ts";
import { useLoad } from "../../lib/load.ts";
import { age, amount } from "../../lib/order.ts";
import { disabledBy } from "../../lib/permissions.ts";
import { useSettings } from "../../lib/settings.ts";
import { ChangeDialog, fieldError } from "../../parts/ChangeDialog.tsx";
import { Field } from "../../parts/Field.tsx";
import { Page, Section, Show } from "../../parts/Page.tsx";
import { Empty, Facts, PlainTable } from "../../parts/Plain.tsx";
import { sameInEveryRow } from "../../parts/Sorting.tsx";
import { type Level, Note, Status } from "../../parts/Status.tsx";
import { TrimmedInput } from "../../parts/TextField.tsx";
import { Job, RestoreProgress } from "./Progress.tsx";
import { deniedByBrokers, Topics } from "./Topics.tsx";

/** The Backups page: the backups, the topics that they can restore, and the progress of backups and restores. */
export default function BackupsPage() {
  const { id, denied } = useCluster();
  const loaded = useLoad(`backups/${id}`, (signal) => get<Backups>(api(id, "/backups"), {}, signal), 3000);
  const [creating, setCreating] = useState(false);

  const state = loaded.data;
  const createButton = state?.url && (
    <button
      type="button"
      className="btn primary"
      {...disabledBy(denied("cluster", "ALTER") ?? state.unavailable)}
      onClick={() => setCreating(true)}
    >
      Back up now…
    </button>
  );

  return (
    <Page title="Backups" actions={createButton}>
      <Show of={loaded}>{(backups) => <Content state={backups} onChanged={loaded.reload} />}</Show>
      {creating && <CreateDialog onClose={() => setCreating(false)} onDone={loaded.reload} />}
    </Page>
  );
}

function Content({ state, onChanged }: { state: Backups; onChanged: () => void }) {
  const [selected, setSelected] = useState<string>();

  if (state.unsupported)
    return (
      <Empty title="Backups are not available" guide="operate/backup">
        This cluster does not run brolga.
      </Empty>
    );

  const restore = <RestoreProgress restore={state.restore} onChanged={onChanged} />;
  // A lazy copy takes no backups, so there is nothing else to show.
  if (state.restore.lazy) return restore;
  if (!state.url && state.backups.length === 0)
    return (
      <>
        {restore}
        <Empty title="Backups are not configured" guide="operate/backup">
          <p>A backup is a consistent copy of the cluster, from which you can restore all of it or a single topic.</p>
          <p>
            Set <code>storage.url</code> on every broker to S3, Azure or a shared directory, and restart the brokers. Then take backups on
            this page, or schedule them with the cluster-wide config <code>backup.interval.ms</code>.
          </p>
        </Empty>
      </>
    );

  const backup = state.backups.find((b) => b.name === selected);
  return (
    <>
      {[state.unavailable, ...state.warnings].filter(Boolean).map((text) => (
        <Note key={text} level="warning">
          {text}
        </Note>
      ))}
      <Facts
        facts={[
          ["Last good backup", state.lastGood ? ago(state.lastGood, Date.now()) : "none"],
          ["Schedule", state.intervalMs === "0" ? "off; set backup.interval.ms" : `every ${duration(state.intervalMs)}`],
          ["Store", state.url || "–"],
        ]}
      />
      {state.jobs.map((job) => (
        <Job key={job.id} job={job} />
      ))}
      {restore}
      <Section title="All backups">
        {state.backups.length > 0 ? (
          <BackupTable backups={state.backups} selected={backup?.name} onSelect={setSelected} />
        ) : (
          <p className="muted">The cluster has no backups yet.</p>
        )}
      </Section>
      {state.backups.length > 0 && (
        <Topics key={backup?.name ?? ""} backup={backup?.name} onClose={() => setSelected(undefined)} onRestored={onChanged} />
      )}
    </>
  );
}

function stateOf(backup: Backup): { level: Level; label: string } {
  if (backup.damaged) return { level: "bad", label: "damaged" };
  return backup.complete ? { level: "good", label: "complete" } : { level: "warning", label: "incomplete" };
}

function State({ backup }: { backup: Backup }) {
  const { level, label } = stateOf(backup);
  return <Status level={level}>{label}</Status>;
}

const withoutFraction = (timestamp: string) => timestamp.replace(/\.\d+/, "");

const pageSize = 8;

function BackupTable({ backups, selected, onSelect }: { backups: Backup[]; selected?: string; onSelect: (name: string) => void }) {
  const { denied } = useCluster();
  const { zone } = useSettings();
  const [shown, setShown] = useState(pageSize);
  const reason = deniedByBrokers(denied("cluster", "ALTER"));

  return (
    <>
      <PlainTable
        label="Backups"
        limit={shown}
        rows={backups}
        columns={[
          { title: "Name", value: (b) => b.name },
          { title: "Taken", value: (b) => amount(b.at) },
          { title: "Age", value: (b) => age(b.at) },
          { title: "State", value: (b) => stateOf(b).label },
          { title: "Contents", value: sameInEveryRow },
        ]}
      >
        {(backup) => (
          <tr key={backup.name}>
            <td>
              {backup.name} {backup.named && <span className="muted">(does not expire)</span>}
            </td>
            <td className="nowrap">{withoutFraction(time(backup.at, zone))}</td>
            <td className="nowrap">{ago(backup.at, Date.now())}</td>
            <td className="wrap">
              <State backup={backup} />
            </td>
            <td>
              <button
                type="button"
                className="btn small"
                aria-pressed={backup.name === selected}
                {...disabledBy(reason)}
                onClick={() => onSelect(backup.name)}
              >
                Show topics
              </button>
            </td>
          </tr>
        )}
      </PlainTable>
      {backups.length > shown && (
        <div>
          <button type="button" className="btn small" onClick={() => setShown(shown * 4)}>
            Show older backups ({count(backups.length - shown)})
          </button>
        </div>
      )}
    </>
  );
}

function CreateDialog({ onClose, onDone }: { onClose: () => void; onDone: () => void }) {
  const { id } = useCluster();
  const [name, setName] = useState("");
  const body: NewBackup = { name };
  return (
    <ChangeDialog
      title="Back up now"
      action="Back up"
      change={{ method: "POST", path: api(id, "/backups"), body }}
      fields={["name"]}
      onClose={onClose}
      onDone={onDone}
    >
      {(dryRun) => (
        <>
          <p>The backup uploads what has changed since the previous one. Clients are not interrupted.</p>
          <Field label="Name" hint="Optional. A named backup is kept until you delete it." error={fieldError(dryRun, "name")}>
            <TrimmedInput data-first value={name} onChange={setName} />
          </Field>
        </>
      )}
    </ChangeDialog>
  );
}
