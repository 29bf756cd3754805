import { useState } from "react";
import { post } from "../../api/client.ts";
import { useLive } from "../../api/live.ts";
import type { Done, Lab, LabBroker, LabState, LabVerb, Overview } from "../../api/types.ts";
import { useCluster } from "../../lib/cluster.ts";
import { useLoad } from "../../lib/load.ts";
import { age } from "../../lib/order.ts";
import { Command } from "../../parts/Command.tsx";
import { ago } from "../../lib/format.ts";
import { Page, Section, Show } from "../../parts/Page.tsx";
import { PlainTable } from "../../parts/Plain.tsx";
import { type Level, Note, Status } from "../../parts/Status.tsx";
import { Term } from "../../parts/Term.tsx";
import { InternalPartitions } from "../brokers/InternalPartitions.tsx";
import { EventList } from "../overview/EventList.tsx";
import { useLabAction } from "./action.ts";
import { LabDemo } from "./LabDemo.tsx";
import { LabTopic } from "./LabTopic.tsx";

const levels: Record<LabState, Level> = { running: "good", paused: "warning", stopped: "bad", starting: "info", stopping: "info" };

/** The actions available for each broker state. */
const actions: Record<LabState, [LabVerb, string][]> = {
  running: [
    ["stop", "Stop"],
    ["kill", "Kill"],
    ["pause", "Freeze"],
  ],
  paused: [
    ["resume", "Resume"],
    ["kill", "Kill"],
  ],
  stopped: [["start", "Start"]],
  starting: [["kill", "Kill"]],
  stopping: [["kill", "Kill"]],
};

/** The Lab page, which stops and starts local brokers to demonstrate failover. */
export default function LabPage() {
  const { id } = useCluster();
  const lab = useLive<Lab>({ kind: "lab" });
  const { readOnly } = useCluster();
  const [command, setCommand] = useState("");
  const overview = useLive<Overview>({ kind: "overview", cluster: id }).data;

  return (
    <Page title="Lab">
      <Note level="info">
        Use these brokers to test failures. Stop, kill or freeze one, then watch the <Term name="isr">ISR</Term> and the{" "}
        <Term name="leader">leaders</Term> change.
      </Note>
      <Show of={{ ...lab, loading: false, reload: () => undefined }}>
        {({ brokers, demo }) => (
          <>
            <PlainTable
              label="Lab brokers"
              rows={brokers}
              columns={[
                { title: "Broker", value: (b) => b.id },
                { title: "State", value: (b) => b.state },
                { title: "Actions", value: (b) => actions[b.state].map(([, name]) => name).join() },
                { title: "Address", wideOnly: true, value: (b) => b.address },
                { title: "PID", num: true, wideOnly: true, value: (b) => b.pid || undefined },
                { title: "Since", wideOnly: true, value: (b) => age(b.since) },
                { title: "Leaders", num: true, wideOnly: true, value: (b) => tileOf(b, overview)?.leaders },
                { title: "Out of sync", num: true, wideOnly: true, value: (b) => tileOf(b, overview)?.outOfSync },
              ]}
            >
              {(b) => <Row key={b.id} broker={b} overview={overview} readOnly={readOnly} onDone={setCommand} />}
            </PlainTable>
            <div className="wide-only">
              <InternalPartitions />
            </div>
            {brokers[0] && <EquivalentCommand broker={brokers[0].id} done={command} />}
            {demo && <LabDemo parts={demo} />}
          </>
        )}
      </Show>
      <LabTopic />
      <Section title="Events">
        <EventList events={overview?.events ?? []} />
      </Section>
    </Page>
  );
}

/** Shows the command for the last action, or an example if there was none. */
function EquivalentCommand({ broker, done: lastCommand }: { broker: number; done: string }) {
  const dryRun = useLoad(`lab/${broker}`, (signal) =>
    post<Done>(`/lab/brokers/${broker}`, { action: "stop" }, { dryRun: true }, signal),
  ).data;
  return <Command text={lastCommand || (dryRun?.command ?? "")} />;
}

interface RowProps {
  broker: LabBroker;
  overview?: Overview;
  readOnly: boolean;
  onDone: (command: string) => void;
}

function Row({ broker, overview, readOnly, onDone }: RowProps) {
  const { busy, act } = useLabAction(`/lab/brokers/${broker.id}`, onDone);
  const tile = tileOf(broker, overview);

  return (
    <tr>
      <td>Broker {broker.id}</td>
      <td>
        <Status level={levels[broker.state]}>{broker.state}</Status>
      </td>
      <td>
        <span className="row">
          {actions[broker.state].map(([verb, name]) => (
            <button
              key={verb}
              type="button"
              className="btn small"
              disabled={busy || readOnly}
              aria-label={`${name} broker ${broker.id}`}
              onClick={() => void act(verb)}
            >
              {name}
            </button>
          ))}
        </span>
      </td>
      <td className="mono wide-only">{broker.address}</td>
      <td className="num wide-only">{broker.pid || "–"}</td>
      <td className="wide-only">{broker.since ? ago(broker.since, Date.now()) : "–"}</td>
      <td className="num wide-only">{tile?.leaders ?? "–"}</td>
      <td className="num wide-only">{tile?.outOfSync ?? "–"}</td>
    </tr>
  );
}

const tileOf = (broker: LabBroker, overview?: Overview) => overview?.brokers.find((tile) => tile.id === broker.id);
