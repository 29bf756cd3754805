import { useState } from "react";
import { seg } from "../../api/client.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { parseAmount } from "../../lib/units.ts";
import { ChangeDialog } from "../../parts/ChangeDialog.tsx";
import { Field } from "../../parts/Field.tsx";

const configKey = "lag.warning.ms";

/** Sets how long a record may wait for a group before the group is late. */
export function LimitDialog({ group, onClose }: { group: string; onClose: () => void }) {
  const { id } = useCluster();
  const [limit, setLimit] = useState("1 hour");
  const body = limit.trim() ? { set: { [configKey]: parseAmount(limit, "ms") } } : { unset: [configKey] };

  return (
    <ChangeDialog
      title={`Set the wait limit of ${group}`}
      action="Save"
      onClose={onClose}
      change={{ method: "PATCH", path: api(id, `/groups/${seg(group)}/configs`), body }}
    >
      <Field label="Limit">
        <input className="input" value={limit} onChange={(e) => setLimit(e.target.value)} />
      </Field>
      <p>
        The group is late if a record waits longer than this to be committed. Enter -1 for no limit, or nothing for the default. This sets
        the group config <code>{configKey}</code>, which Apache Kafka does not have.
      </p>
    </ChangeDialog>
  );
}
