import { useState } from "react";
import { get, seg } from "../../api/client.ts";
import type { ConnectCluster, ConnectClusters, Connector, ConnectorChange, ConnectorConfig } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { plural } from "../../lib/format.ts";
import { useLoad } from "../../lib/load.ts";
import { disabledBy, readOnlyReason } from "../../lib/permissions.ts";
import { useQuery } from "../../lib/url.ts";
import { ChangeDialog } from "../../parts/ChangeDialog.tsx";
import { Dialog, DialogButtons } from "../../parts/Dialog.tsx";
import { Menu } from "../../parts/Menu.tsx";
import { Page, Section, Show } from "../../parts/Page.tsx";
import { Empty, PlainTable } from "../../parts/Plain.tsx";
import { type Level, Note, Status } from "../../parts/Status.tsx";
import { ConnectorEditor } from "./ConnectorEditor.tsx";
import css from "./Connect.module.css";

/** A change to a connector that the user has yet to confirm. The first word of title becomes the label of the button. */
interface PendingAction {
  connect: string;
  connector: string;
  title: string;
  body: ConnectorChange;
}

/** An open editor or delete dialog. An editor without a connector creates one. */
type Edit = { kind: "edit"; connect: string; connector?: string } | { kind: "delete"; connect: string; connector: string };

const levels: Record<string, Level> = {
  RUNNING: "good",
  FAILED: "bad",
  PAUSED: "warning",
  STOPPED: "none",
  UNASSIGNED: "info",
  RESTARTING: "info",
};
const State = ({ state }: { state: string }) => <Status level={levels[state] ?? "none"}>{state.toLowerCase()}</Status>;

/** The Connect page: connectors, their tasks and failure traces. */
export default function ConnectPage() {
  const { id } = useCluster();
  const [query, set] = useQuery();
  const [pending, setPending] = useState<PendingAction>();
  const [edit, setEdit] = useState<Edit>();
  const loaded = useLoad(`connectors/${id}`, (signal) => get<ConnectClusters>(api(id, "/connectors"), {}, signal), 3000);

  // The URL names the connector whose details are open.
  const connectName = query.get("connect");
  const connectorName = query.get("connector");
  const openCluster = loaded.data?.clusters.find((c) => c.name === connectName);
  const openConnector = openCluster?.connectors.find((c) => c.name === connectorName);
  const close = () => set({ connect: null, connector: null });

  return (
    <Page title="Connect">
      <Show of={loaded}>
        {(all) =>
          all.clusters.length === 0 ? (
            <Empty title="No Kafka Connect cluster is configured" guide="use/console">
              Kafka Connect copies data between Kafka and other systems. To manage its connectors here, set{" "}
              <code>console.connect.urls=http://connect:8083</code>, or pass <code>--connect</code> to <code>brolga console</code>.
            </Empty>
          ) : (
            all.clusters.map((cluster) => (
              <Connectors
                key={cluster.name}
                cluster={cluster}
                onOpen={(name) => set({ connect: cluster.name, connector: name })}
                onAction={setPending}
                onEdit={setEdit}
              />
            ))
          )
        }
      </Show>
      {openCluster && openConnector && !pending && !edit && (
        <Details cluster={openCluster} connector={openConnector} onClose={close} onAction={setPending} onEdit={setEdit} />
      )}
      {edit?.kind === "edit" && (
        <ConnectorEditor connect={edit.connect} connector={edit.connector} onClose={() => setEdit(undefined)} onDone={loaded.reload} />
      )}
      {edit?.kind === "delete" && (
        <ChangeDialog
          title={`Delete ${edit.connector}`}
          action="Delete"
          danger
          confirm={edit.connector}
          onClose={() => setEdit(undefined)}
          onDone={loaded.reload}
          change={{ method: "DELETE", path: api(id, `/connectors/${seg(edit.connect)}/${seg(edit.connector)}`) }}
        >
          <p>Its tasks will be stopped and its configuration, including secrets, will be deleted. Its topics and offsets will be kept.</p>
        </ChangeDialog>
      )}
      {pending && (
        <ChangeDialog
          title={pending.title}
          action={pending.title.split(" ")[0]!}
          onClose={() => setPending(undefined)}
          onDone={loaded.reload}
          change={{ method: "POST", path: api(id, `/connectors/${seg(pending.connect)}/${seg(pending.connector)}`), body: pending.body }}
        >
          <p>{effects[pending.body.action]}</p>
        </ChangeDialog>
      )}
    </Page>
  );
}

/** What each action does, for its confirmation. */
const effects: Record<ConnectorChange["action"], string> = {
  restart: "It will restart from its committed offsets. Some records may be written twice.",
  restartFailed: "Only the failed connector and tasks will be restarted. Running tasks are not affected.",
  pause: "Its tasks will stay assigned but process no records until it is resumed.",
  resume: "Its tasks will resume from their current offsets.",
  stop: "Its tasks will be shut down. Its config and offsets will be kept.",
};

function Connectors({
  cluster,
  onOpen,
  onAction,
  onEdit,
}: {
  cluster: ConnectCluster;
  onOpen: (name: string) => void;
  onAction: (pending: PendingAction) => void;
  onEdit: (edit: Edit) => void;
}) {
  const { readOnly } = useCluster();

  // The item for the title "Restart failed tasks of" is "Restart failed tasks…".
  const menuItem = (connector: string, title: string, body: ConnectorChange) => ({
    name: `${title.replace(/ of$/, "")}…`,
    disabled: readOnly,
    run: () => onAction({ connect: cluster.name, connector, title: `${title} ${connector}`, body }),
  });

  const menuOf = ({ name, state, failed }: Connector) => [
    ...(failed > 0 ? [menuItem(name, "Restart failed tasks of", { action: "restartFailed" })] : []),
    menuItem(name, "Restart", { action: "restart" }),
    state === "RUNNING" || state === "FAILED"
      ? menuItem(name, "Pause", { action: "pause" })
      : menuItem(name, "Resume", { action: "resume" }),
    ...(state === "STOPPED" ? [] : [menuItem(name, "Stop", { action: "stop" })]),
    { name: "Edit…", disabled: readOnly, run: () => onEdit({ kind: "edit", connect: cluster.name, connector: name }) },
    { name: "Delete…", danger: true, disabled: readOnly, run: () => onEdit({ kind: "delete", connect: cluster.name, connector: name }) },
  ];

  return (
    <Section
      title={cluster.name}
      aside={
        <span className="muted">
          {cluster.url}
          {cluster.version && `, version ${cluster.version}`}
        </span>
      }
      end={
        !cluster.problem && (
          <button
            type="button"
            className="btn primary"
            {...disabledBy(readOnly ? readOnlyReason : undefined)}
            onClick={() => onEdit({ kind: "edit", connect: cluster.name })}
          >
            Create connector
          </button>
        )
      }
    >
      {cluster.problem ? (
        <Note level="bad">{cluster.problem}</Note>
      ) : cluster.connectors.length === 0 ? (
        <p className="muted">No connectors.</p>
      ) : (
        <PlainTable
          label={`Connectors of ${cluster.name}`}
          rows={cluster.connectors}
          columns={[
            { title: "Connector", value: (k) => k.name },
            { title: "State", value: (k) => k.state },
            { title: "Tasks", value: (k) => k.failed || k.running },
            { title: "Type", value: (k) => k.type },
            { title: "Class", value: (k) => k.class.split(".").at(-1) },
            { title: "Topics", value: (k) => k.topics },
            { title: "" },
          ]}
        >
          {(connector) => (
            <tr key={connector.name}>
              <td>
                <button type="button" className={`btn quiet small ${css.name}`} onClick={() => onOpen(connector.name)}>
                  {connector.name}
                </button>
              </td>
              <td>
                <State state={connector.state} />
              </td>
              <td>
                {connector.failed > 0 ? (
                  <Status level="bad">{connector.failed} failed</Status>
                ) : (
                  `${connector.running} of ${plural(connector.tasks.length, "task")} running`
                )}
              </td>
              <td>{connector.type}</td>
              <td title={connector.class}>{connector.class.split(".").at(-1)}</td>
              <td className="wrap">{connector.topics || "–"}</td>
              <td className="num">
                <Menu label="Actions" items={menuOf(connector)} />
              </td>
            </tr>
          )}
        </PlainTable>
      )}
    </Section>
  );
}

function Details({
  cluster,
  connector,
  onClose,
  onAction,
  onEdit,
}: {
  cluster: ConnectCluster;
  connector: Connector;
  onClose: () => void;
  onAction: (pending: PendingAction) => void;
  onEdit: (edit: Edit) => void;
}) {
  const { id, readOnly } = useCluster();
  const config = useLoad(`connector/${id}/${cluster.name}/${connector.name}`, (signal) =>
    get<ConnectorConfig>(api(id, `/connectors/${seg(cluster.name)}/${seg(connector.name)}`), {}, signal),
  );

  return (
    <Dialog title={connector.name} onClose={onClose} wide>
      {connector.trace && (
        <pre className={css.trace} tabIndex={0} aria-label={`Stack trace of ${connector.name}`}>
          {connector.trace}
        </pre>
      )}
      <PlainTable
        label="Tasks"
        rows={connector.tasks}
        columns={[
          { title: "Task", value: (t) => t.id },
          { title: "State", value: (t) => t.state },
          { title: "Worker", value: (t) => t.worker },
          { title: "" },
        ]}
      >
        {(task) => (
          <tr key={task.id}>
            <td>{task.id}</td>
            <td>
              <State state={task.state} />
            </td>
            <td className="mono wrap">{task.worker}</td>
            <td className="num">
              <button
                type="button"
                className="btn small"
                disabled={readOnly}
                onClick={() =>
                  onAction({
                    connect: cluster.name,
                    connector: connector.name,
                    title: `Restart task ${task.id} of ${connector.name}`,
                    body: { action: "restart", task: task.id },
                  })
                }
              >
                Restart…
              </button>
            </td>
          </tr>
        )}
      </PlainTable>
      {connector.tasks
        .filter((t) => t.trace)
        .map((task) => (
          <section key={task.id} className="stack tight">
            <h3>Stack trace of task {task.id}</h3>
            <pre className={css.trace} tabIndex={0} aria-label={`Stack trace of task ${task.id}`}>
              {task.trace}
            </pre>
          </section>
        ))}
      <Show of={config}>
        {(stored) => (
          <PlainTable
            label="Config"
            rows={Object.entries(stored.config).sort()}
            columns={[
              { title: "Config", value: ([name]) => name },
              { title: "Value", value: ([, value]) => value },
            ]}
          >
            {([name, value]) => (
              <tr key={name}>
                <td className="mono">{name}</td>
                <td className="mono wrap">{value}</td>
              </tr>
            )}
          </PlainTable>
        )}
      </Show>
      <DialogButtons>
        <button
          type="button"
          className="btn"
          disabled={readOnly}
          onClick={() => onEdit({ kind: "edit", connect: cluster.name, connector: connector.name })}
        >
          Edit…
        </button>
        <button type="button" className="btn" onClick={onClose}>
          Close
        </button>
      </DialogButtons>
    </Dialog>
  );
}
