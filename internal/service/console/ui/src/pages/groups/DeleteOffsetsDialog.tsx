import { useState } from "react";
import { seg } from "../../api/client.ts";
import type { DeletedOffsets, Group } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { ChangeDialog } from "../../parts/ChangeDialog.tsx";
import { Field } from "../../parts/Field.tsx";

/** Deletes a group's committed offsets for one topic. */
export function DeleteOffsetsDialog({ group, onClose }: { group: Group; onClose: () => void }) {
  const { id } = useCluster();
  const topics = [...new Set(group.offsets.map((o) => o.topic))];
  const [topic, setTopic] = useState(topics[0] ?? "");

  return (
    <ChangeDialog<DeletedOffsets>
      title={`Delete offsets of ${group.name}`}
      action="Delete"
      danger
      onClose={onClose}
      waiting="The group has no committed offsets."
      change={topic ? { method: "POST", path: api(id, `/groups/${seg(group.name)}/delete-offsets`), body: { topic } } : undefined}
    >
      <Field label="Topic">
        <select className="input" value={topic} onChange={(e) => setTopic(e.target.value)}>
          {topics.map((t) => (
            <option key={t}>{t}</option>
          ))}
        </select>
      </Field>
      <p>The group's committed offsets for this topic will be deleted. The group must not be subscribed to the topic.</p>
    </ChangeDialog>
  );
}
