import { useState } from "react";
import { get } from "../../api/client.ts";
import type { Throttle } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { bytes } from "../../lib/format.ts";
import { useLoad } from "../../lib/load.ts";
import { disabledBy } from "../../lib/permissions.ts";
import { ChangeDialog } from "../../parts/ChangeDialog.tsx";
import { Field } from "../../parts/Field.tsx";
import { Note } from "../../parts/Status.tsx";

const mebibyte = 1 << 20;

/** Bytes per second of what was typed; undefined: no limit. */
export function limitOf(mebibytes: string): string | undefined {
  const n = Number(mebibytes);
  return n > 0 ? String(Math.max(1, Math.round(n * mebibyte))) : undefined;
}

export function LimitField({ value, onChange }: { value: string; onChange: (value: string) => void }) {
  return (
    <Field label="At most, in MiB/s" hint="For each broker; empty: no limit">
      <input className="input" inputMode="decimal" value={value} onChange={(e) => onChange(e.target.value)} />
    </Field>
  );
}

/** The limit for moves, which stays when they are done until somebody removes it. */
export function ThrottleNote({ moving }: { moving: boolean }) {
  const { id, denied } = useCluster();
  const loaded = useLoad(`throttle/${id}`, (signal) => get<Throttle>(api(id, "/throttle"), {}, signal), 5000);
  const [open, setOpen] = useState<"change" | "remove">();
  const [limit, setLimit] = useState("");
  const t = loaded.data;
  if (!t || t.brokers.length === 0) return null;
  const change = open === "remove" ? "0" : limitOf(limit);
  return (
    <>
      <Note level={moving ? "info" : "warning"}>
        <span className="row">
          {moving
            ? `Each broker copies at most ${bytes(t.bytesPerSecond)} a second for moves.`
            : `The moves are done, but their limit of ${bytes(t.bytesPerSecond)} a second is still set: it slows replicas that catch up.`}
          <button type="button" className="btn small" {...disabledBy(denied("cluster", "ALTER_CONFIGS"))} onClick={() => setOpen("change")}>
            Change the limit…
          </button>
          <button type="button" className="btn small" {...disabledBy(denied("cluster", "ALTER_CONFIGS"))} onClick={() => setOpen("remove")}>
            Remove the limit…
          </button>
        </span>
      </Note>
      {open && (
        <ChangeDialog
          title={open === "remove" ? "Remove the limit for moves" : "Change the limit for moves"}
          action={open === "remove" ? "Remove" : "Change"}
          change={change ? { method: "POST", path: api(id, "/throttle"), body: { bytesPerSecond: change } } : undefined}
          onClose={() => setOpen(undefined)}
          onDone={loaded.reload}
        >
          {open === "change" ? (
            <LimitField value={limit} onChange={setLimit} />
          ) : (
            <p>{moving ? "The moves under way go on at full speed." : "Nothing is being moved."}</p>
          )}
        </ChangeDialog>
      )}
    </>
  );
}
