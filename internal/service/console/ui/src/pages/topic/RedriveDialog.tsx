import { useEffect, useState } from "react";
import { address, ApiError, seg } from "../../api/client.ts";
import { readNdjson } from "../../api/sse.ts";
import type { Redrive, RedriveEnd, RedriveEvent, RedriveProgress } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { count, plural } from "../../lib/format.ts";
import { announce } from "../../lib/toast.ts";
import { Command } from "../../parts/Command.tsx";
import { Dialog, DialogButtons } from "../../parts/Dialog.tsx";
import { Check } from "../../parts/Field.tsx";
import { Note } from "../../parts/Status.tsx";
import { useLongWork } from "./longWork.ts";
import { StopButton } from "./StopButton.tsx";

interface Props {
  topic: string;
  request: Redrive;
  onClose: () => void;
  onDone?: () => void;
}

/** Previews a redrive with a dry run, asks for confirmation and runs it. */
export function RedriveDialog({ topic, request, onClose, onDone }: Props) {
  const { id } = useCluster();
  const [again, setAgain] = useState(false);
  const [byKey, setByKey] = useState(false);
  const [dryRunProgress, setDryRunProgress] = useState<RedriveProgress>();
  const [dryRun, setDryRun] = useState<RedriveEnd>();
  const [alreadyRedriven, setAlreadyRedriven] = useState(0);
  const [progress, setProgress] = useState<RedriveProgress>();
  const [dryRunError, setError] = useState<ApiError>();
  const work = useLongWork<RedriveEvent>(`The redrive from ${topic}`, onClose);
  const error = work.error ?? dryRunError;

  const path = api(id, `/topics/${seg(topic)}/redrive`);
  const body: Redrive = { ...request, again, byKey };

  // The dry run is repeated whenever an option changes.
  useEffect(() => {
    const stop = new AbortController();
    setDryRun(undefined);
    setError(undefined);
    readNdjson<RedriveEvent>(address(path, { dryRun: true }), { ...request, again, byKey }, stop.signal, (e) => {
      if (e.progress) setDryRunProgress(e.progress);
      if (e.error) setError(new ApiError(e.error.code, e.error.message, e.error.hint));
      if (e.end) {
        setDryRun(e.end);
        // Only a run that skips the records that were already redriven counts them. The count is kept, because the checkbox depends on it.
        if (!again) setAlreadyRedriven(Number(e.end.before));
      }
    }).catch((e: unknown) => !stop.signal.aborted && setError(ApiError.of(e)));
    return () => stop.abort();
  }, [path, request, again, byKey]);

  const send = async () => {
    setProgress({ seen: "0", total: dryRun?.total ?? "0", sent: "0", before: "0", failed: "0", targets: [], reasons: [] });
    await work.start(path, body, (e) => {
      if (e.progress) setProgress(e.progress);
      if (e.end) {
        const reasons = e.end.reasons.map((r) => `${count(r.count)}: ${r.name}`);
        announce(e.end, e.end.failed === "0" ? "" : reasons.join(" "));
      }
    });
    onDone?.(); // also after a failure, because some records may have been written
  };

  return (
    <Dialog title="Redrive dead letters" onClose={onClose} locked={work.running}>
      {!dryRun && !error && !progress && (
        <p role="status">Scanning{dryRunProgress ? `: ${count(dryRunProgress.seen)} of ${count(dryRunProgress.total)}` : "…"}</p>
      )}
      {dryRun && !progress && (
        <>
          <p>
            <strong>{plural(dryRun.sent, "record")}</strong> will be redriven with the original key, value and headers
            {dryRun.targets.length > 0 && <> to {dryRun.targets.map((t) => `${t.name} (${count(t.count)})`).join(", ")}</>}.
          </p>
          {dryRun.reasons.map((r) => (
            <Note key={r.name} level="warning">
              {count(r.count)}: {r.name}
            </Note>
          ))}
          {dryRun.warnings.map((w) => (
            <Note key={w} level="warning">
              {w}
            </Note>
          ))}
          {alreadyRedriven > 0 && (
            <Note level="warning">
              {alreadyRedriven === 1 ? "1 record was" : `${count(alreadyRedriven)} records were`} already redriven.
            </Note>
          )}
        </>
      )}
      {alreadyRedriven > 0 && !progress && <Check label="Include records that were already redriven" checked={again} onChange={setAgain} />}
      {!progress && <Check label="Partition by key instead of using the original partition" checked={byKey} onChange={setByKey} />}
      {progress && (
        <>
          <progress aria-label="Progress" max={Math.max(1, Number(progress.total))} value={Number(progress.seen)} />
          <p role="status">
            {count(progress.sent)} redriven, {count(progress.seen)} of {count(progress.total)} scanned
          </p>
        </>
      )}
      {error && (
        <Note level="bad">
          {work.error && !work.running && "The redrive has stopped, and a new one continues it. "}
          {error.message} {error.hint}
        </Note>
      )}
      {dryRun?.command && <Command text={dryRun.command} />}
      <DialogButtons>
        <StopButton work={work} onClose={onClose} />
        <button
          type="button"
          className="btn primary"
          data-first
          disabled={!dryRun || dryRun.sent === "0" || work.running}
          onClick={() => void send()}
        >
          Redrive
        </button>
      </DialogButtons>
    </Dialog>
  );
}
