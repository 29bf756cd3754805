import { useState } from "react";
import { seg } from "../../api/client.ts";
import type { Reset, ResetResult } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { plural } from "../../lib/format.ts";
import { ChangeDialog } from "../../parts/ChangeDialog.tsx";
import { Note } from "../../parts/Status.tsx";
import { ResetPreview } from "./ResetDialog.tsx";

/** Offers to restore the committed offsets from before a reset. */
export function UndoReset({ group, result, onGone }: { group: string; result: ResetResult; onGone: () => void }) {
  const { id } = useCluster();
  const [confirming, setConfirming] = useState(false);

  // With from, the server refuses to rewind a group that has committed since the reset.
  const offsets = result.partitions.flatMap(({ topic, partition, before, after, problem }) =>
    before === null || problem ? [] : [{ topic, partition, offset: before, from: after }],
  );
  const body: Reset = { to: "plan", offsets };
  if (offsets.length === 0) return null;

  return (
    <>
      <Note level="info">
        <span className="row">
          {result.message}
          <button type="button" className="btn small" onClick={() => setConfirming(true)}>
            Undo reset…
          </button>
          <button type="button" className="btn small quiet" onClick={onGone}>
            Dismiss
          </button>
        </span>
      </Note>
      {confirming && (
        <ChangeDialog<ResetResult>
          title={`Undo offset reset of ${group}`}
          action="Undo"
          danger
          wide
          onClose={() => setConfirming(false)}
          onDone={onGone}
          change={{ method: "POST", path: api(id, `/groups/${seg(group)}/reset`), body }}
        >
          {(dryRun) => (
            <>
              <p>The committed offsets of {plural(offsets.length, "partition")} will be restored to their previous values.</p>
              <ResetPreview dryRun={dryRun} />
            </>
          )}
        </ChangeDialog>
      )}
    </>
  );
}
