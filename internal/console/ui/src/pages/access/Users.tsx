import { useState } from "react";
import { get, seg } from "../../api/client.ts";
import type { ScramMechanism, User, UserList } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { count } from "../../lib/format.ts";
import { useLoad } from "../../lib/load.ts";
import { ChangeDialog, fault } from "../../parts/ChangeDialog.tsx";
import { Command } from "../../parts/Command.tsx";
import { type Column, DataTable } from "../../parts/DataTable.tsx";
import { Field } from "../../parts/Field.tsx";
import { Show } from "../../parts/Page.tsx";

/** The users that the cluster keeps: those who log in by SCRAM. */
export function Users() {
  const { id, readOnly } = useCluster();
  const [changed, setChanged] = useState<string>(); // "" makes a new one
  const [deleted, setDeleted] = useState<string>();
  const users = useLoad(`users/${id}`, (signal) => get<UserList>(api(id, "/users"), {}, signal));
  return (
    <>
      <div className="row">
        <button type="button" className="btn primary" disabled={readOnly} onClick={() => setChanged("")}>
          Create a user
        </button>
        <span className="muted">Users of PLAIN are in the brokers' configuration, not here.</span>
      </div>
      <Show of={users}>
        {(l) => (
          <>
            <DataTable
              label="Users"
              columns={columns(readOnly, setChanged, setDeleted)}
              total={l.users.length}
              row={(i) => l.users[i]}
              rowKey={(u) => u.name}
              minWidth={640}
              empty="There are no users with a password for SCRAM yet."
            />
            <Command text={l.command} />
          </>
        )}
      </Show>
      {changed !== undefined && <PasswordDialog user={changed} onClose={() => setChanged(undefined)} onDone={users.reload} />}
      {deleted && (
        <ChangeDialog
          title={`Delete ${deleted}`}
          action="Delete"
          danger
          onClose={() => setDeleted(undefined)}
          onDone={users.reload}
          change={{ method: "DELETE", path: api(id, `/users/${seg(deleted)}`) }}
        >
          <p>Nobody can log in as {deleted} any more. Connections that are open stay until they end, and the ACLs of the user stay.</p>
        </ChangeDialog>
      )}
    </>
  );
}

const columns = (readOnly: boolean, change: (name: string) => void, remove: (name: string) => void): Column<User>[] => [
  { id: "name", title: "Name", width: "minmax(160px, 1fr)", cell: (u) => <span title={u.name}>{u.name}</span> },
  {
    id: "mechanisms",
    title: "Logs in by",
    width: "minmax(240px, 2fr)",
    cell: (u) => u.credentials.map((c) => `${c.mechanism} (${count(c.iterations)} iterations)`).join(", "),
  },
  {
    id: "actions",
    title: "",
    width: "230px",
    cell: (u) => (
      <span className="row">
        <button
          type="button"
          className="btn small"
          disabled={readOnly}
          aria-label={`New password for ${u.name}`}
          onClick={() => change(u.name)}
        >
          New password…
        </button>
        <button
          type="button"
          className="btn small danger"
          disabled={readOnly}
          aria-label={`Delete ${u.name}`}
          onClick={() => remove(u.name)}
        >
          Delete…
        </button>
      </span>
    ),
  },
];

function PasswordDialog({ user, onClose, onDone }: { user: string; onClose: () => void; onDone: () => void }) {
  const { id } = useCluster();
  const [name, setName] = useState(user);
  const [mechanism, setMechanism] = useState<ScramMechanism>("SCRAM-SHA-256");
  const [password, setPassword] = useState("");
  return (
    <ChangeDialog
      title={user ? `New password for ${user}` : "Create a user"}
      action={user ? "Change" : "Create"}
      onClose={onClose}
      onDone={onDone}
      fields={["name", "password"]}
      change={name && password ? { method: "POST", path: api(id, "/users"), body: { name, mechanism, password } } : undefined}
    >
      {(trial) => (
        <>
          {!user && (
            <Field label="Name" error={fault(trial, "name")}>
              <input className="input" data-first autoComplete="off" value={name} onChange={(e) => setName(e.target.value.trim())} />
            </Field>
          )}
          <Field label="Password" error={fault(trial, "password")}>
            <input
              className="input"
              type="password"
              autoComplete="new-password"
              value={password}
              onChange={(e) => setPassword(e.target.value)}
            />
          </Field>
          <Field label="Mechanism" hint="It has to be in sasl.enabled.mechanisms of the listener">
            <select className="input" value={mechanism} onChange={(e) => setMechanism(e.target.value as ScramMechanism)}>
              <option>SCRAM-SHA-256</option>
              <option>SCRAM-SHA-512</option>
            </select>
          </Field>
        </>
      )}
    </ChangeDialog>
  );
}
