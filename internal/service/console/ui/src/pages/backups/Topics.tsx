import { useState } from "react";
import { get } from "../../api/client.ts";
import type { BackupTopic, BackupTopics, RestorePlan, RestoreTopic } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { ago, bytes, count, time } from "../../lib/format.ts";
import { useLoad } from "../../lib/load.ts";
import { amount } from "../../lib/order.ts";
import { disabledBy, readOnlyReason } from "../../lib/permissions.ts";
import { useSettings } from "../../lib/settings.ts";
import { ChangeDialog, fieldError } from "../../parts/ChangeDialog.tsx";
import { Check, Field, Search } from "../../parts/Field.tsx";
import { Section, Show } from "../../parts/Page.tsx";
import { Facts, PlainTable } from "../../parts/Plain.tsx";
import { sameInEveryRow } from "../../parts/Sorting.tsx";
import { Note } from "../../parts/Status.tsx";
import { TrimmedInput } from "../../parts/TextField.tsx";

const maxRows = 100;

/** Ignores the console's read-only mode. Listing the topics of a backup changes nothing, although the brokers require ALTER for it. */
export const deniedByBrokers = (reason: string | undefined) => (reason === readOnlyReason ? undefined : reason);

interface Props {
  /** The backup whose topics are listed. By default, the deleted topics of all backups are. */
  backup?: string;
  onClose: () => void;
  onRestored: () => void;
}

/** Lists topics that can be restored. The list is not polled, because the coordinator reads it from the store. */
export function Topics({ backup, onClose, onRestored }: Props) {
  const { id, denied } = useCluster();
  const loaded = useLoad(`backup-topics/${id}/${backup}`, (signal) => get<BackupTopics>(api(id, "/backups/topics"), { backup }, signal));
  const [restoring, setRestoring] = useState<BackupTopic>();

  const title = backup ? `Topics in backup ${backup}` : "Deleted topics";
  const reason = deniedByBrokers(denied("cluster", "ALTER"));

  return (
    <Section
      title={title}
      end={
        <button type="button" className="btn small" onClick={backup ? onClose : loaded.reload}>
          {backup ? "Show deleted topics" : "Refresh"}
        </button>
      }
    >
      {reason ? (
        <p className="muted">{reason}</p>
      ) : (
        <Show of={loaded}>
          {({ topics }) =>
            topics.length > 0 ? (
              <TopicTable label={title} topics={topics} onRestore={setRestoring} />
            ) : (
              <p className="muted">{backup ? "This backup has no topics." : "No complete backup has a topic that was deleted."}</p>
            )
          }
        </Show>
      )}
      {restoring && (
        <RestoreDialog
          topic={restoring}
          onClose={() => setRestoring(undefined)}
          onDone={() => {
            loaded.reload();
            onRestored();
          }}
        />
      )}
    </Section>
  );
}

function TopicTable({ label, topics, onRestore }: { label: string; topics: BackupTopic[]; onRestore: (topic: BackupTopic) => void }) {
  const { denied } = useCluster();
  const [search, setSearch] = useState("");

  const matching = topics.filter((t) => t.name.toLowerCase().includes(search.toLowerCase()));
  // A topic that was deleted and created again can be listed under several IDs.
  const nameReused = (t: BackupTopic) => topics.some((other) => other.name === t.name && other.id !== t.id);

  return (
    <>
      {(topics.length > 10 || search) && <Search label="Search topics" value={search} onChange={(q) => setSearch(q.trim())} />}
      <PlainTable
        label={label}
        limit={maxRows}
        rows={matching}
        columns={[
          { title: "Topic", value: (t) => t.name },
          { title: "Partitions", num: true, value: (t) => t.partitions },
          { title: "Size", num: true, value: (t) => (t.excluded ? "excluded" : amount(t.bytes)) },
          { title: "Backup", value: (t) => t.backup.name },
          { title: "Actions", value: sameInEveryRow },
        ]}
      >
        {(topic) => (
          <tr key={`${topic.name}/${topic.id}`}>
            <td>
              {topic.name} {topic.deleted && <span className="muted">(deleted)</span>}
              {nameReused(topic) && <div className="muted">Topic ID {topic.id}</div>}
            </td>
            <td className="num">{count(topic.partitions)}</td>
            <td className="num nowrap">{topic.excluded ? "excluded" : bytes(topic.bytes)}</td>
            <td className="wrap">
              {topic.backup.name}, {ago(topic.backup.at, Date.now())}
            </td>
            <td>
              <button
                type="button"
                className="btn small"
                aria-label={nameReused(topic) ? `Restore ${topic.name} from ${topic.backup.name}` : `Restore ${topic.name}`}
                {...disabledBy(denied("cluster", "ALTER") ?? (topic.excluded ? "backup.exclude.topics left out its records." : undefined))}
                onClick={() => onRestore(topic)}
              >
                Restore…
              </button>
            </td>
          </tr>
        )}
      </PlainTable>
      {matching.length > maxRows && <p className="muted">{count(matching.length - maxRows)} more are not shown. Search to find them.</p>}
    </>
  );
}

function RestoreDialog({ topic, onClose, onDone }: { topic: BackupTopic; onClose: () => void; onDone: () => void }) {
  const { id } = useCluster();
  const { zone } = useSettings();
  const [as, setAs] = useState(topic.deleted ? topic.name : `${topic.name}-restored`);
  const [withOffsets, setWithOffsets] = useState(false);
  const body: RestoreTopic = { backup: topic.backup.name, topic: topic.name, as, withOffsets };

  return (
    <ChangeDialog<RestorePlan>
      title={`Restore ${topic.name}`}
      action="Restore"
      change={as ? { method: "POST", path: api(id, "/restore/topic"), body } : undefined}
      fields={["as"]}
      onClose={onClose}
      onDone={onDone}
    >
      {(dryRun) => (
        <>
          <p>
            This creates a topic with the records and configs from backup {topic.backup.name}. Records that were written after{" "}
            {time(topic.backup.at, zone)} are not recovered.
          </p>
          <Field label="Name of the new topic" hint="It must not be in use" error={fieldError(dryRun, "as")}>
            <TrimmedInput data-first value={as} onChange={setAs} />
          </Field>
          <Check label="Also restore the committed offsets of groups without members" checked={withOffsets} onChange={setWithOffsets} />
          {dryRun.result && <Facts facts={dryRun.result.facts.map((f) => [f.label, f.value])} />}
          {dryRun.result?.blocked && <Note level="bad">{dryRun.result.blocked}</Note>}
          {!topic.backup.complete && <Note level="warning">The backup is incomplete. The restore fails if this topic is affected.</Note>}
        </>
      )}
    </ChangeDialog>
  );
}
