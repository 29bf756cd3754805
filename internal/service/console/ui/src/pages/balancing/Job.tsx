import { useState } from "react";
import type { BalancingJob, ChangeBalancing } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { ago, bytes, count, duration } from "../../lib/format.ts";
import { disabledBy } from "../../lib/permissions.ts";
import { ChangeDialog } from "../../parts/ChangeDialog.tsx";
import { Section } from "../../parts/Page.tsx";
import { Facts } from "../../parts/Plain.tsx";
import { Note } from "../../parts/Status.tsx";
import { useInput } from "../../parts/TextField.tsx";
import css from "../brokers/ReassignmentList.module.css";
import { ThrottleField } from "../brokers/Throttle.tsx";
import { parseThrottle, throttleText } from "../brokers/throttleInput.ts";
import { MoveTable } from "./Tables.tsx";

/** Shows the outcome of an operation that has ended. */
export function EndedJob({ job }: { job: BalancingJob }) {
  return (
    <Section title="Last operation">
      <Note level={job.state === "completed" ? "good" : "info"}>
        The {job.title} {job.state === "completed" ? "completed" : "was canceled"} {ago(job.ended, Date.now())}: {count(job.moved)} of{" "}
        {count(job.partitions)} partitions moved, {bytes(job.copied)} copied. {job.message}
      </Note>
    </Section>
  );
}

/** Shows the progress of the running operation, and lets the user throttle or cancel it. */
export function RunningJob({ job, onChanged }: { job: BalancingJob; onChanged: () => void }) {
  const { id, denied } = useCluster();
  const [dialog, setDialog] = useState<"throttle" | "cancel">();
  const limit = useInput(parseThrottle);

  const finished = job.moved + job.skipped;
  // If there are no bytes to copy, progress is measured in partitions.
  const fractionDone = Number(job.bytes) > 0 ? Number(job.copied) / Number(job.bytes) : finished / Math.max(job.partitions, 1);
  const stalled = Number(job.remainingMs) < 0;

  const body: ChangeBalancing = dialog === "cancel" ? { job: job.id, cancel: true } : { job: job.id, throttle: limit.value };

  return (
    <Section
      title={`Running: ${job.title}`}
      end={
        <span className="row">
          <button
            type="button"
            className="btn small"
            {...disabledBy(denied("cluster", "ALTER"))}
            onClick={() => {
              limit.setText(throttleText(job.throttle));
              setDialog("throttle");
            }}
          >
            Change throttle…
          </button>
          <button type="button" className="btn small" {...disabledBy(denied("cluster", "ALTER"))} onClick={() => setDialog("cancel")}>
            Cancel operation…
          </button>
        </span>
      }
    >
      <div
        className={css.bar}
        role="progressbar"
        aria-label={`Progress of the ${job.title}`}
        aria-valuemin={0}
        aria-valuemax={100}
        aria-valuenow={Math.floor(fractionDone * 100)}
      >
        <span style={{ width: `${fractionDone * 100}%` }} />
      </div>
      <Facts
        facts={[
          ["Time remaining", stalled ? "unknown" : `about ${duration(job.remainingMs)}`],
          ["Copied", `${bytes(job.copied)} of ${bytes(job.bytes)}`],
          ["Partitions", `${count(finished)} of ${count(job.partitions)}`],
          ["Throttle", `${bytes(job.throttle)}/s per broker`],
          ["Started", ago(job.started, Date.now())],
        ]}
      />
      {job.message && <Note level={stalled ? "warning" : "info"}>{job.message}</Note>}
      {job.moving.length > 0 && <MoveTable label="Moves in progress" moves={job.moving} total={job.moving.length} progress />}
      {dialog && (
        <ChangeDialog
          title={dialog === "cancel" ? `Cancel the ${job.title}` : "Change the throttle"}
          action={dialog === "cancel" ? "Cancel operation" : "Change"}
          change={body.cancel || body.throttle ? { method: "PATCH", path: api(id, "/balancing"), body } : undefined}
          onClose={() => setDialog(undefined)}
          onDone={onChanged}
        >
          {dialog === "cancel" ? (
            <p>Moves in progress are reverted, and completed ones stay.</p>
          ) : (
            <ThrottleField input={limit} hint="Per broker" />
          )}
        </ChangeDialog>
      )}
    </Section>
  );
}
