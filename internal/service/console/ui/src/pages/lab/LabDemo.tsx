import type { DemoPart } from "../../api/types.ts";
import { useCluster } from "../../lib/cluster.ts";
import { usePhone } from "../../lib/phone.ts";
import { Section } from "../../parts/Page.tsx";
import { PlainTable } from "../../parts/Plain.tsx";
import { Status } from "../../parts/Status.tsx";
import { useLabAction } from "./action.ts";

/** Causes and ends the incidents of the demo shop, and stops and starts its applications. */
export function LabDemo({ parts }: { parts: DemoPart[] }) {
  return (
    <Section title="Demo shop">
      <PlainTable
        label="Demo shop"
        rows={parts}
        columns={[
          { title: "Incident or application", value: (p) => p.name },
          { title: "State", value: stateLabel },
          { title: "Action", value: actionLabel },
          { title: "Description", wideOnly: true, value: (p) => p.description },
        ]}
      >
        {(p) => <Row key={p.name} part={p} />}
      </PlainTable>
    </Section>
  );
}

function Row({ part }: { part: DemoPart }) {
  const { readOnly } = useCluster();
  const phone = usePhone();
  const { busy, act } = useLabAction(`/lab/demo/${part.name}`);
  const label = actionLabel(part);

  // The normal state is that an application runs and an incident does not.
  const abnormal = part.running === part.incident;

  return (
    <tr>
      <td>
        {part.name}
        {phone && <p className="muted">{part.description}</p>}
      </td>
      <td>
        <Status level={abnormal ? "warning" : "good"}>{stateLabel(part)}</Status>
      </td>
      <td>
        <button
          type="button"
          className="btn small"
          disabled={busy || readOnly}
          aria-label={`${label} ${part.name}`}
          onClick={() => void act(part.running ? "stop" : "start")}
        >
          {label}
        </button>
      </td>
      <td className="wide-only">{part.description}</td>
    </tr>
  );
}

function stateLabel(part: DemoPart): string {
  const [on, off] = part.incident ? ["happening", "none"] : ["running", "stopped"];
  return part.running ? on : off;
}

function actionLabel(part: DemoPart): string {
  const [start, stop] = part.incident ? ["Cause", "End"] : ["Start", "Stop"];
  return part.running ? stop : start;
}
