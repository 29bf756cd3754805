import { type FormEvent, useState } from "react";
import { seg } from "../../api/client.ts";
import type { CopyEvent, CopyProgress, CopyRange } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { count, plural } from "../../lib/format.ts";
import { announce } from "../../lib/toast.ts";
import { Dialog, DialogButtons } from "../../parts/Dialog.tsx";
import { Check, Field } from "../../parts/Field.tsx";
import { Note } from "../../parts/Status.tsx";
import { TrimmedInput } from "../../parts/TextField.tsx";
import { useLongWork } from "./longWork.ts";
import { apiQuery, type View } from "./messageQuery.ts";
import { type RecordCount, useRecordCount } from "./recordCount.ts";
import { StopButton } from "./StopButton.tsx";

/** Copies all records that match the current view to another topic. */
export function CopyDialog({ topic, view, onClose }: { topic: string; view: View; onClose: () => void }) {
  const { id } = useCluster();
  const [to, setTo] = useState("");
  const [keepPartition, setKeepPartition] = useState(false);
  const [keepTimestamp, setKeepTimestamp] = useState(true);
  const [allowExpired, setAllowExpired] = useState(false);
  const [addOriginHeaders, setAddOriginHeaders] = useState(true);
  const [progress, setProgress] = useState<CopyProgress>();
  const work = useLongWork<CopyEvent>(`The copy from ${topic}`, onClose);

  const position = view.position === "newest" || view.position === "live" ? "oldest" : view.position;
  const query = { ...apiQuery({ ...view, position }), limit: 0 }; // a limit of 0 copies all matches
  const counted = useRecordCount(topic, query);
  const error = work.error ?? counted.error;

  const run = (e: FormEvent) => {
    e.preventDefault();
    setProgress(undefined);

    // The cursor leaves out the records that have arrived since the count.
    const body: CopyRange = { ...query, cursor: counted.range, to, keepPartition, keepTimestamp, allowExpired, addOriginHeaders };
    void work.start(api(id, `/topics/${seg(topic)}/messages/copy`), body, (event) => {
      if (event.progress) setProgress(event.progress);
      // The warnings are about records that were not copied.
      if (event.end) announce({ ...event.end, warnings: [] }, event.end.warnings.join(" "));
    });
  };

  return (
    <Dialog title={`Copy records from ${topic}`} onClose={onClose} locked={work.running}>
      <form className="stack" onSubmit={run}>
        <p>
          <strong>{countText(counted)}</strong> The copy takes all that match the current partitions, start position, search and filter,{" "}
          {view.isolation === "read_committed" ? "except" : "including"} those of aborted and open transactions.
        </p>
        <Field label="Destination topic" hint="The topic must already exist">
          <TrimmedInput data-first value={to} onChange={setTo} />
        </Field>
        <Check label="Keep partition numbers" checked={keepPartition} onChange={setKeepPartition} />
        <Check label="Keep timestamps" checked={keepTimestamp} onChange={setKeepTimestamp} />
        {keepTimestamp && <Check label="Allow expired records" checked={allowExpired} onChange={setAllowExpired} />}
        <Check label="Add headers with the source topic, partition and offset" checked={addOriginHeaders} onChange={setAddOriginHeaders} />
        {progress && work.running && (
          <p role="status">
            {count(progress.written)} written, {count(progress.scanned)} of {count(progress.total)} scanned
          </p>
        )}
        {error && (
          <Note level="bad">
            {error.message} {error.hint}
          </Note>
        )}
        <DialogButtons>
          <StopButton work={work} onClose={onClose} />
          <button type="submit" className="btn primary" disabled={!to || !counted.range || work.running}>
            Copy
          </button>
        </DialogButtons>
      </form>
    </Dialog>
  );
}

function countText({ progress, range, error }: RecordCount): string {
  if (error) return "The records could not be counted.";
  if (!progress) return "Counting…";
  if (!range) return `Counting: ${count(progress.matched)} so far…`;
  return `${progress.complete ? "" : "At least "}${plural(progress.matched, "record")} will be copied.`;
}
