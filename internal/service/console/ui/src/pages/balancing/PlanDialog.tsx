import { useEffect, useState } from "react";
import { ApiError, post } from "../../api/client.ts";
import type { BalancingPlan, BalancingQuery, StartBalancing } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { bytes, plural } from "../../lib/format.ts";
import { ChangeDialog } from "../../parts/ChangeDialog.tsx";
import { Check } from "../../parts/Field.tsx";
import { Note } from "../../parts/Status.tsx";
import { useInput } from "../../parts/TextField.tsx";
import { ThrottleField } from "../brokers/Throttle.tsx";
import { parseThrottle } from "../brokers/throttleInput.ts";
import { LoadTable, MoveTable } from "./Tables.tsx";

/** The names of the operations, as they appear on buttons. */
export const actionNames = {
  rebalance: "Rebalance",
  decommission: "Decommission",
  maintenance: "Start maintenance",
  "end-maintenance": "End maintenance",
  recommission: "Recommission",
};

export interface Operation {
  kind: keyof typeof actionNames;
  broker?: number;
}

/** Requests a plan whenever the query changes. The plan of an earlier query is never returned. */
function usePlan(cluster: string, query: BalancingQuery): { plan?: BalancingPlan; error?: ApiError; again: () => void } {
  const [attempt, setAttempt] = useState(0);
  const [state, setState] = useState<{ key: string; plan?: BalancingPlan; error?: ApiError }>();

  // The effect reads the query from key, because the query object is new in every render. With attempt, the same query is planned again.
  const key = JSON.stringify([query, attempt]);
  useEffect(() => {
    const abort = new AbortController();
    const timer = setTimeout(() => {
      post<BalancingPlan>(api(cluster, "/balancing/plan"), JSON.parse(key)[0], {}, abort.signal).then(
        (plan) => setState({ key, plan }),
        (e: unknown) => !abort.signal.aborted && setState({ key, error: ApiError.of(e) }),
      );
    }, 300);
    return () => {
      clearTimeout(timer);
      abort.abort();
    };
  }, [cluster, key]);

  return { ...(state?.key === key ? state : {}), again: () => setAttempt(attempt + 1) };
}

interface Props {
  operation: Operation;
  defaultThrottle: string;
  onClose: () => void;
  onDone: () => void;
}

/** Shows the plan of an operation, and executes exactly that plan. */
export function PlanDialog({ operation: { kind, broker }, defaultThrottle, onClose, onDone }: Props) {
  const { id } = useCluster();
  const limit = useInput(parseThrottle);
  const [force, setForce] = useState(false);

  const query: BalancingQuery = { kind, brokers: broker === undefined ? [] : [broker], throttle: limit.value, force };
  const { plan, error, again: planAgain } = usePlan(id, query);
  // A plan has no ID if there is nothing to do.
  const body: StartBalancing | undefined = plan?.id && !limit.error ? { plan: plan.id, query } : undefined;

  return (
    <ChangeDialog
      title={broker === undefined ? "Rebalance the cluster" : `${actionNames[kind]}: broker ${broker}`}
      action={actionNames[kind]}
      danger={kind === "decommission"}
      wide
      waiting="" // the plan, or the reason for having none, is shown
      change={body && { method: "POST", path: api(id, "/balancing"), body }}
      onClose={onClose}
      onDone={onDone}
    >
      {(dryRun) => (
        <>
          {(kind === "rebalance" || kind === "decommission") && (
            <ThrottleField input={limit} hint={`Per broker. Leave empty for ${bytes(defaultThrottle)}/s`} />
          )}
          {error && (
            <Note level="bad">
              {error.message} {error.hint}
            </Note>
          )}
          {kind === "maintenance" && (force || error?.message.includes("--force")) && (
            <Check label="Proceed even if the quorum or min.insync.replicas would be lost" checked={force} onChange={setForce} />
          )}
          {plan ? <PlanDetails plan={plan} /> : !error && <p role="status">Planning…</p>}
          {(error || dryRun.error) && (
            <p>
              <button type="button" className="btn small" onClick={planAgain}>
                Plan again
              </button>
            </p>
          )}
        </>
      )}
    </ChangeDialog>
  );
}

function PlanDetails({ plan }: { plan: BalancingPlan }) {
  return (
    <>
      <LoadTable label="Plan by broker" brokers={plan.brokers} />
      <Note level={plan.id ? "info" : "good"}>{plan.message}</Note>
      {plan.warnings.map((w) => (
        <Note key={w} level="warning">
          {w}
        </Note>
      ))}
      {plan.partitions > 0 && (
        <details>
          <summary>Changes to {plural(plan.partitions, "partition")}</summary>
          <MoveTable label="Plan by partition" moves={plan.moves} total={plan.partitions} />
        </details>
      )}
    </>
  );
}
