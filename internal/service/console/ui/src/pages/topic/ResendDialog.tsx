import { useState } from "react";
import type { Message, Produced, Resend } from "../../api/types.ts";
import { seg } from "../../api/client.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { ChangeDialog } from "../../parts/ChangeDialog.tsx";
import { Field } from "../../parts/Field.tsx";

/** Produces a copy of a record to the same or another topic. */
export function ResendDialog({ topic, message, onClose }: { topic: string; message: Message; onClose: () => void }) {
  const { id } = useCluster();
  const [target, setTarget] = useState(topic);
  const body: Resend = { messages: [{ partition: message.partition, offset: message.offset }], topic: target };
  return (
    <ChangeDialog<Produced>
      title="Resend record"
      action="Send"
      onClose={onClose}
      change={target ? { method: "POST", path: api(id, `/topics/${seg(topic)}/messages/resend`), body } : undefined}
    >
      <p>A new record with the same key, value and headers will be produced.</p>
      <Field label="Topic">
        <input className="input" value={target} onChange={(e) => setTarget(e.target.value.trim())} />
      </Field>
    </ChangeDialog>
  );
}
