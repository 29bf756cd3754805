import { useState } from "react";
import { seg } from "../../api/client.ts";
import type { Reset, ResetResult } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { plural } from "../../lib/format.ts";
import { ChangeDialog } from "../../parts/ChangeDialog.tsx";
import { Note } from "../../parts/Status.tsx";

/** Offers to restore the committed offsets from before a reset. */
export function UndoReset({ group, result, onGone }: { group: string; result: ResetResult; onGone: () => void }) {
  const { id } = useCluster();
  const [confirming, setConfirming] = useState(false);

  const body: Reset = { to: "plan", offsets: result.undo };
  if (result.undo.length === 0) return null;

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
        <ChangeDialog
          title={`Undo offset reset of ${group}`}
          action="Undo"
          onClose={() => setConfirming(false)}
          onDone={onGone}
          change={{ method: "POST", path: api(id, `/groups/${seg(group)}/reset`), body }}
        >
          <p>The committed offsets of {plural(result.undo.length, "partition")} will be restored to their previous values.</p>
        </ChangeDialog>
      )}
    </>
  );
}
