import { useState } from "react";
import { get } from "../../api/client.ts";
import type { Balancing } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { duration } from "../../lib/format.ts";
import { useLoad } from "../../lib/load.ts";
import { disabledBy } from "../../lib/permissions.ts";
import { Page, Section, Show } from "../../parts/Page.tsx";
import { Empty } from "../../parts/Plain.tsx";
import { Note } from "../../parts/Status.tsx";
import { EndedJob, RunningJob } from "./Job.tsx";
import { actionNames, type Operation, PlanDialog } from "./PlanDialog.tsx";
import { LoadTable } from "./Tables.tsx";

/** The operations that apply to a broker in each mode. */
const operations: Record<string, Operation["kind"][]> = {
  "": ["maintenance", "decommission"],
  maintenance: ["end-maintenance", "decommission"],
  decommissioned: ["recommission"],
};

/** The Balancing page: rebalancing, decommissioning and maintenance. */
export default function BalancingPage() {
  const { id, denied } = useCluster();
  const loaded = useLoad(`balancing/${id}`, (signal) => get<Balancing>(api(id, "/balancing"), {}, signal), 2000);
  const [operation, setOperation] = useState<Operation>();

  const state = loaded.data?.unsupported ? undefined : loaded.data;
  const running = state?.job?.state === "running";

  const operationButton = ({ kind, broker }: Operation) => {
    const movesReplicas = kind === "rebalance" || kind === "decommission";
    const busy = running && movesReplicas ? "Another operation is running." : undefined;
    return (
      <button
        key={kind}
        type="button"
        className={broker === undefined ? "btn primary" : "btn small"}
        {...disabledBy(denied("cluster", "ALTER") ?? busy)}
        onClick={() => setOperation({ kind, broker })}
      >
        {actionNames[kind]}…
      </button>
    );
  };

  return (
    <Page title="Balancing" actions={state && operationButton({ kind: "rebalance" })}>
      <Show of={loaded}>
        {(balancing) =>
          balancing.unsupported ? (
            <Empty title="Balancing is not available" guide="operate/balancing">
              {balancing.unsupported} Use Reassign partitions on the Brokers page instead.
            </Empty>
          ) : (
            <>
              <LoadTable
                label="Brokers"
                brokers={balancing.brokers}
                actions={(broker) => (
                  <span className="row">{operations[broker.mode]?.map((kind) => operationButton({ kind, broker: broker.id }))}</span>
                )}
              />
              {balancing.job && (running ? <RunningJob job={balancing.job} onChanged={loaded.reload} /> : <EndedJob job={balancing.job} />)}
              <Automatic state={balancing} />
            </>
          )
        }
      </Show>
      {operation && state && (
        <PlanDialog
          operation={operation}
          defaultThrottle={state.defaultThrottle}
          onClose={() => setOperation(undefined)}
          onDone={loaded.reload}
        />
      )}
    </Page>
  );
}

function Automatic({ state }: { state: Balancing }) {
  const timeout = state.deadBrokerTimeoutMs;
  return (
    <Section title="Automatic balancing">
      {state.automatic ? (
        <p>
          The cluster rebalances when a broker joins
          {Number(timeout) >= 0 && `, and re-replicates the partitions of a broker that has been down for ${duration(timeout)}`}.
        </p>
      ) : (
        <p className="muted">
          Off. Set the cluster-wide config <code>balancer.auto.enable</code> to rebalance when a broker joins, and to re-replicate the
          partitions of a broker that stays down.
        </p>
      )}
      {state.automaticMessage && <Note level="warning">{state.automaticMessage}</Note>}
    </Section>
  );
}
