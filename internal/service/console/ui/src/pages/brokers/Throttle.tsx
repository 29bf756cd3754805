import { useState } from "react";
import { get } from "../../api/client.ts";
import type { Throttle } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { bytes } from "../../lib/format.ts";
import { useLoad } from "../../lib/load.ts";
import { disabledBy } from "../../lib/permissions.ts";
import { ChangeDialog } from "../../parts/ChangeDialog.tsx";
import { Note } from "../../parts/Status.tsx";
import { type Input, TextField, useInput } from "../../parts/TextField.tsx";
import { parseThrottle, throttleText } from "./throttleInput.ts";

export function ThrottleField({ input, hint = "Per broker. Leave empty for no throttle" }: { input: Input; hint?: string }) {
  return <TextField label="Throttle (MiB/s)" hint={hint} input={input} />;
}

/** Shows the reassignment throttle, which remains set after a reassignment completes until it is removed. */
export function ThrottleNote({ reassigning }: { reassigning: boolean }) {
  const { id, denied } = useCluster();
  const loaded = useLoad(`throttle/${id}`, (signal) => get<Throttle>(api(id, "/throttle"), {}, signal), 5000);
  const [dialog, setDialog] = useState<"change" | "remove">();
  const limit = useInput(parseThrottle);

  const throttle = loaded.data;
  if (!throttle || throttle.brokers.length === 0) return null;

  const newRate = dialog === "remove" ? "0" : limit.value;
  return (
    <>
      <Note level={reassigning ? "info" : "warning"}>
        <span className="row">
          {reassigning
            ? `Reassignment traffic is throttled to ${bytes(throttle.bytesPerSecond)}/s per broker.`
            : `No reassignment is in progress, but a throttle of ${bytes(throttle.bytesPerSecond)}/s is still set. It slows down replicas that are catching up.`}
          <button
            type="button"
            className="btn small"
            {...disabledBy(denied("cluster", "ALTER_CONFIGS"))}
            onClick={() => {
              limit.setText(throttleText(throttle.bytesPerSecond));
              setDialog("change");
            }}
          >
            Change throttle…
          </button>
          <button
            type="button"
            className="btn small"
            {...disabledBy(denied("cluster", "ALTER_CONFIGS"))}
            onClick={() => setDialog("remove")}
          >
            Remove throttle…
          </button>
        </span>
      </Note>
      {dialog && (
        <ChangeDialog
          title={dialog === "remove" ? "Remove reassignment throttle" : "Change reassignment throttle"}
          action={dialog === "remove" ? "Remove" : "Change"}
          change={newRate ? { method: "POST", path: api(id, "/throttle"), body: { bytesPerSecond: newRate } } : undefined}
          onClose={() => setDialog(undefined)}
          onDone={loaded.reload}
        >
          {dialog === "change" ? (
            <ThrottleField input={limit} hint="Per broker" />
          ) : (
            <p>{reassigning ? "Reassignments in progress will continue at full speed." : "No reassignments are in progress."}</p>
          )}
        </ChangeDialog>
      )}
    </>
  );
}
