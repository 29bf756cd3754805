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
  const [connect, connector] = [query.get("connect"), query.get("connector")];
  const cluster = loaded.data?.clusters.find((c) => c.name === connect);
  const open = cluster?.connectors.find((c) => c.name === connector);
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
            all.clusters.map((c) => (
              <Connectors
                key={c.name}
                cluster={c}
                onOpen={(name) => set({ connect: c.name, connector: name })}
                onAction={setPending}
                onEdit={setEdit}
              />
            ))
          )
        }
      </Show>
      {cluster && open && !pending && !edit && (
        <Details cluster={cluster} connector={open} onClose={close} onAction={setPending} onEdit={setEdit} />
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
  cluster: c,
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
    run: () => onAction({ connect: c.name, connector, title: `${title} ${connector}`, body }),
  });

  return (
    <Section
      title={c.name}
      aside={
        <span className="muted">
          {c.url}
          {c.version && `, version ${c.version}`}
        </span>
      }
      end={
        !c.problem && (
          <button
            type="button"
            className="btn primary"
            {...disabledBy(readOnly ? readOnlyReason : undefined)}
            onClick={() => onEdit({ kind: "edit", connect: c.name })}
          >
            Create connector
          </button>
        )
      }
    >
      {c.problem ? (
        <Note level="bad">{c.problem}</Note>
      ) : c.connectors.length === 0 ? (
        <p className="muted">No connectors.</p>
      ) : (
        <PlainTable
          label={`Connectors of ${c.name}`}
          rows={c.connectors}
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
          {(k) => (
            <tr key={k.name}>
              <td>
                <button type="button" className={`btn quiet small ${css.name}`} onClick={() => onOpen(k.name)}>
                  {k.name}
                </button>
              </td>
              <td>
                <State state={k.state} />
              </td>
              <td>
                {k.failed > 0 ? (
                  <Status level="bad">{k.failed} failed</Status>
                ) : (
                  `${k.running} of ${plural(k.tasks.length, "task")} running`
                )}
              </td>
              <td>{k.type}</td>
              <td title={k.class}>{k.class.split(".").at(-1)}</td>
              <td className="wrap">{k.topics || "–"}</td>
              <td className="num">
                <Menu
                  label="Actions"
                  items={[
                    ...(k.failed > 0 ? [menuItem(k.name, "Restart failed tasks of", { action: "restartFailed" })] : []),
                    menuItem(k.name, "Restart", { action: "restart" }),
                    k.state === "RUNNING" || k.state === "FAILED"
                      ? menuItem(k.name, "Pause", { action: "pause" })
                      : menuItem(k.name, "Resume", { action: "resume" }),
                    ...(k.state === "STOPPED" ? [] : [menuItem(k.name, "Stop", { action: "stop" })]),
                    { name: "Edit…", disabled: readOnly, run: () => onEdit({ kind: "edit", connect: c.name, connector: k.name }) },
                    {
                      name: "Delete…",
                      danger: true,
                      disabled: readOnly,
                      run: () => onEdit({ kind: "delete", connect: c.name, connector: k.name }),
                    },
                  ]}
                />
              </td>
            </tr>
          )}
        </PlainTable>
      )}
    </Section>
  );
}

function Details({
  cluster: c,
  connector: k,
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
  const config = useLoad(`connector/${id}/${c.name}/${k.name}`, (signal) =>
    get<ConnectorConfig>(api(id, `/connectors/${seg(c.name)}/${seg(k.name)}`), {}, signal),
  );

  return (
    <Dialog title={k.name} onClose={onClose} wide>
      {k.trace && (
        <pre className={css.trace} tabIndex={0} aria-label={`Stack trace of ${k.name}`}>
          {k.trace}
        </pre>
      )}
      <PlainTable
        label="Tasks"
        rows={k.tasks}
        columns={[
          { title: "Task", value: (t) => t.id },
          { title: "State", value: (t) => t.state },
          { title: "Worker", value: (t) => t.worker },
          { title: "" },
        ]}
      >
        {(t) => (
          <tr key={t.id}>
            <td>{t.id}</td>
            <td>
              <State state={t.state} />
            </td>
            <td className="mono wrap">{t.worker}</td>
            <td className="num">
              <button
                type="button"
                className="btn small"
                disabled={readOnly}
                onClick={() =>
                  onAction({
                    connect: c.name,
                    connector: k.name,
                    title: `Restart task ${t.id} of ${k.name}`,
                    body: { action: "restart", task: t.id },
                  })
                }
              >
                Restart…
              </button>
            </td>
          </tr>
        )}
      </PlainTable>
      {k.tasks
        .filter((t) => t.trace)
        .map((t) => (
          <section key={t.id} className="stack tight">
            <h3>Stack trace of task {t.id}</h3>
            <pre className={css.trace} tabIndex={0} aria-label={`Stack trace of task ${t.id}`}>
              {t.trace}
            </pre>
          </section>
        ))}
      <Show of={config}>
        {(v) => (
          <PlainTable
            label="Config"
            rows={Object.entries(v.config).sort()}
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
          onClick={() => onEdit({ kind: "edit", connect: c.name, connector: k.name })}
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
