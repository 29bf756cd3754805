import { useState } from "react";
import type { BackupJob, Restore, RestoreFinish } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { ago, bytes, count, plural } from "../../lib/format.ts";
import { disabledBy } from "../../lib/permissions.ts";
import { ChangeDialog } from "../../parts/ChangeDialog.tsx";
import { Section } from "../../parts/Page.tsx";
import { Facts } from "../../parts/Plain.tsx";
import { Note } from "../../parts/Status.tsx";
import css from "../brokers/ReassignmentList.module.css";

/** Shows the progress of a backup job, or why it failed. */
export function Job({ job }: { job: BackupJob }) {
  const title = job.name ? `Backup ${job.name}` : "A backup";
  const started = ago(job.started, Date.now());

  // The server lists a finished job only if it failed.
  if (job.done)
    return (
      <Note level="bad">
        {title}, started {started}, has failed: {job.error}
      </Note>
    );

  const percent = Math.floor((100 * job.partitionsDone) / Math.max(job.partitions, 1));
  return (
    <Section title={`${title} is in progress`}>
      <div className={css.bar} role="progressbar" aria-label={title} aria-valuemin={0} aria-valuemax={100} aria-valuenow={percent}>
        <span style={{ width: `${percent}%` }} />
      </div>
      <Facts
        facts={[
          ["Phase", job.attempt > 1 ? `${job.phase} (attempt ${job.attempt})` : job.phase],
          ["Partitions", `${count(job.partitionsDone)} of ${count(job.partitions)}`],
          ["Uploaded", bytes(job.uploadedBytes)],
          ["Started", started],
        ]}
      />
      {job.error && <Note level="warning">The last attempt failed: {job.error}</Note>}
    </Section>
  );
}

/** Shows the restores that are not finished, and lets the user finish them. */
export function RestoreProgress({ restore, onChanged }: { restore: Restore; onChanged: () => void }) {
  const { id, denied } = useCluster();
  const [finishing, setFinishing] = useState(false);
  if (!restore.source && restore.partitions === 0 && restore.suspendedTopics === 0) return null;

  const facts: [string, string][] = [
    [
      "Download",
      restore.partitions > 0 ? `${bytes(restore.downloadBytes)} left, in ${plural(restore.partitions, "partition")}` : "complete",
    ],
  ];
  if (restore.source) facts.push([`Copy from ${restore.source}`, `${bytes(restore.copyBytes)} left`]);

  return (
    <Section
      title="Restore"
      end={
        restore.suspendedTopics > 0 && (
          <button type="button" className="btn small" {...disabledBy(denied("cluster", "ALTER"))} onClick={() => setFinishing(true)}>
            Finish restore…
          </button>
        )
      }
    >
      {restore.lazy ? (
        <Note level="warning">
          This cluster is a lazy copy. It reads restored records from <code>{restore.source}</code>, works only as long as that backup
          exists, and takes no backups.
        </Note>
      ) : (
        <Facts facts={facts} />
      )}
      {restore.errors.map((error) => (
        <Note key={error} level="bad">
          {error}
        </Note>
      ))}
      {restore.suspendedTopics > 0 && (
        <Note level="warning">
          Retention is suspended for {plural(restore.suspendedTopics, "restored topic")}. No records or committed offsets expire there until
          you finish the restore.
        </Note>
      )}
      {finishing && (
        <ChangeDialog<RestoreFinish>
          title="Finish the restore"
          action="Resume retention"
          danger
          change={{ method: "POST", path: api(id, "/restore/finish") }}
          onClose={() => setFinishing(false)}
          onDone={onChanged}
        >
          {(dryRun) => (
            <>
              <p>
                This resumes retention and offset expiry for {plural(restore.suspendedTopics, "restored topic")}. Records and committed
                offsets that are older than their retention time will be permanently deleted.
              </p>
              {!dryRun.result && !dryRun.error && <p className="muted">Checking what retention will delete…</p>}
              {dryRun.result?.deletions.map((line) => (
                <p key={line}>{line}</p>
              ))}
            </>
          )}
        </ChangeDialog>
      )}
    </Section>
  );
}
