import { useState } from "react";
import type { Message, Produced, Resend, Topic } from "../../api/types.ts";
import { seg } from "../../api/client.ts";
import { useLive } from "../../api/live.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { ChangeDialog } from "../../parts/ChangeDialog.tsx";
import { Field } from "../../parts/Field.tsx";
import { TrimmedInput } from "../../parts/TextField.tsx";

/** Produces a copy of a record to the same or another topic. */
export function ResendDialog({ topic, message, onClose }: { topic: string; message: Message; onClose: () => void }) {
  const { id } = useCluster();
  const [target, setTarget] = useState(topic);
  const [topicId] = useState(useLive<Topic>({ kind: "topic", cluster: id, topic }).data?.id);
  const body: Resend = { messages: [{ partition: message.partition, offset: message.offset }], topic: target, topicId };
  return (
    <ChangeDialog<Produced>
      title="Resend record"
      action="Send"
      onClose={onClose}
      change={target ? { method: "POST", path: api(id, `/topics/${seg(topic)}/messages/resend`), body } : undefined}
    >
      <p>A new record with the same key, value and headers will be produced.</p>
      <Field label="Topic">
        <TrimmedInput value={target} onChange={setTarget} />
      </Field>
    </ChangeDialog>
  );
}
