import { type FormEvent, useRef, useState } from "react";
import { address, ApiError, seg } from "../../api/client.ts";
import { readNdjson } from "../../api/sse.ts";
import type { CopyEvent, CopyProgress, CopyRange } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { count } from "../../lib/format.ts";
import { announce } from "../../lib/toast.ts";
import { Dialog, DialogButtons } from "../../parts/Dialog.tsx";
import { Check, Field } from "../../parts/Field.tsx";
import { Note } from "../../parts/Status.tsx";
import { TrimmedInput } from "../../parts/TextField.tsx";
import { apiQuery, type View } from "./messageQuery.ts";

/** Copies all records that match the current view to another topic. */
export function CopyDialog({ topic, view, onClose }: { topic: string; view: View; onClose: () => void }) {
  const { id } = useCluster();
  const [to, setTo] = useState("");
  const [keepPartition, setKeepPartition] = useState(false);
  const [keepTimestamp, setKeepTimestamp] = useState(true);
  const [allowExpired, setAllowExpired] = useState(false);
  const [addOriginHeaders, setAddOriginHeaders] = useState(true);
  const [progress, setProgress] = useState<CopyProgress>();
  const [error, setError] = useState<ApiError>();
  const [busy, setBusy] = useState(false);
  const stop = useRef<AbortController>(null);

  const position = view.position === "newest" || view.position === "live" ? "oldest" : view.position;
  // A limit of 0 copies all matches.
  const body: CopyRange = {
    ...apiQuery({ ...view, position }),
    limit: 0,
    to,
    keepPartition,
    keepTimestamp,
    allowExpired,
    addOriginHeaders,
  };

  const run = async (e: FormEvent) => {
    e.preventDefault();
    if (busy) return;

    stop.current = new AbortController();
    setBusy(true);
    setError(undefined);
    setProgress(undefined);

    try {
      await readNdjson<CopyEvent>(address(api(id, `/topics/${seg(topic)}/messages/copy`)), body, stop.current.signal, (event) => {
        if (event.progress) setProgress(event.progress);
        if (event.error) setError(new ApiError(event.error.code, event.error.message, event.error.hint));
        if (event.end) {
          announce({ ...event.end, warnings: [] }, event.end.warnings.join(" ")); // they are about records that were not copied
          onClose();
        }
      });
    } catch (problem) {
      setError(ApiError.of(problem));
    }
    setBusy(false);
  };

  const close = () => {
    stop.current?.abort();
    onClose();
  };

  return (
    <Dialog title={`Copy records from ${topic}`} onClose={close}>
      <form className="stack" onSubmit={(e) => void run(e)}>
        <p>All records that match the current partitions, start position, search and filter will be copied to another topic.</p>
        <Field label="Destination topic" hint="The topic must already exist">
          <TrimmedInput data-first value={to} onChange={setTo} />
        </Field>
        <Check label="Keep partition numbers" checked={keepPartition} onChange={setKeepPartition} />
        <Check label="Keep timestamps" checked={keepTimestamp} onChange={setKeepTimestamp} />
        {keepTimestamp && <Check label="Allow expired records" checked={allowExpired} onChange={setAllowExpired} />}
        <Check label="Add headers with the source topic, partition and offset" checked={addOriginHeaders} onChange={setAddOriginHeaders} />
        {progress && (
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
          <button type="button" className="btn" onClick={close}>
            {busy ? "Stop" : "Cancel"}
          </button>
          <button type="submit" className="btn primary" disabled={!to || busy}>
            Copy
          </button>
        </DialogButtons>
      </form>
    </Dialog>
  );
}
