import { useState } from "react";
import { get, seg } from "../../api/client.ts";
import type { WaitLimit } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { useLoad } from "../../lib/load.ts";
import { parseMs, valid, withUnit } from "../../lib/parse.ts";
import { formatAmount } from "../../lib/units.ts";
import { ChangeDialog } from "../../parts/ChangeDialog.tsx";
import { Show } from "../../parts/Page.tsx";
import { inputOf, TextField } from "../../parts/TextField.tsx";

const configKey = "lag.warning.ms";
const parseLimit = withUnit(parseMs, "Enter a duration with its unit, such as 30s or 2h.");

/** Sets how long a record may wait for a group before the group is late. */
export function LimitDialog({ group, onClose }: { group: string; onClose: () => void }) {
  const { id } = useCluster();
  const path = api(id, `/groups/${seg(group)}`);
  const loaded = useLoad(path, (signal) => get<WaitLimit>(`${path}/wait-limit`, {}, signal));
  const [typed, setTyped] = useState<string>();

  const current = loaded.data;
  const currentText = formatAmount(current?.value, "ms") ?? current?.value ?? "";
  const limit = inputOf(typed ?? (current?.own ? currentText : ""), setTyped, parseLimit);
  const body = limit.value ? { set: { [configKey]: limit.value } } : { unset: [configKey] };

  return (
    <ChangeDialog
      title={`Set the wait limit of ${group}`}
      action="Save"
      onClose={onClose}
      change={current && valid(limit) ? { method: "PATCH", path: `${path}/configs`, body } : undefined}
    >
      <Show of={loaded}>
        {({ own }) => (
          <TextField label="Limit" input={limit} placeholder={own || !currentText ? "Default" : `${currentText} (default)`} autoFocus />
        )}
      </Show>
      <p>
        The group is late if a record waits longer than this to be committed. Enter -1 for no limit, or nothing for the default. This sets
        the group config <code>{configKey}</code>, which Apache Kafka does not have.
      </p>
    </ChangeDialog>
  );
}
