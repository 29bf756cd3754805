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

function Row({ part: p }: { part: DemoPart }) {
  const { readOnly } = useCluster();
  const phone = usePhone();
  const { busy, act } = useLabAction(`/lab/demo/${p.name}`);
  const label = actionLabel(p);

  return (
    <tr>
      <td>
        {p.name}
        {phone && <p className="muted">{p.description}</p>}
      </td>
      <td>
        <Status level={p.running === p.incident ? "warning" : "good"}>{stateLabel(p)}</Status>
      </td>
      <td>
        <button
          type="button"
          className="btn small"
          disabled={busy || readOnly}
          aria-label={`${label} ${p.name}`}
          onClick={() => void act(p.running ? "stop" : "start")}
        >
          {label}
        </button>
      </td>
      <td className="wide-only">{p.description}</td>
    </tr>
  );
}

function stateLabel(p: DemoPart): string {
  const [on, off] = p.incident ? ["happening", "none"] : ["running", "stopped"];
  return p.running ? on : off;
}

function actionLabel(p: DemoPart): string {
  const [start, stop] = p.incident ? ["Cause", "End"] : ["Start", "Stop"];
  return p.running ? stop : start;
}
