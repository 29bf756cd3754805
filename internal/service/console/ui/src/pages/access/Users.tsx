import { useState } from "react";
import { get, seg } from "../../api/client.ts";
import type { DeletedUser, ScramMechanism, User, UserList } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { count } from "../../lib/format.ts";
import { useLoad } from "../../lib/load.ts";
import { parseUser } from "../../lib/parse.ts";
import { disabledBy } from "../../lib/permissions.ts";
import { ChangeDialog, fieldError } from "../../parts/ChangeDialog.tsx";
import { Command } from "../../parts/Command.tsx";
import { type Column, DataTable } from "../../parts/DataTable.tsx";
import { Check, Field } from "../../parts/Field.tsx";
import { Show } from "../../parts/Page.tsx";
import { Empty } from "../../parts/Plain.tsx";
import { TextField, useInput } from "../../parts/TextField.tsx";

/** Lists and manages SCRAM users. */
export function Users() {
  const { id, denied } = useCluster();
  const [editing, setEditing] = useState<string>(); // "" creates a new user
  const [deleting, setDeleting] = useState<string>();
  const users = useLoad(`users/${id}`, (signal) => get<UserList>(api(id, "/users"), {}, signal));

  const mechanisms = users.data?.mechanisms;
  const noMechanism = mechanisms?.length === 0 ? "No SCRAM mechanism is enabled on the brokers." : undefined;
  const unavailable = denied("cluster", "ALTER") ?? noMechanism;

  return (
    <>
      <div className="row">
        <button type="button" className="btn primary" {...disabledBy(unavailable)} onClick={() => setEditing("")}>
          Create user
        </button>
        <span className="muted">SASL/PLAIN users are defined in the broker configuration and are not listed here.</span>
      </div>
      <Show of={users}>
        {(list) => (
          <>
            <DataTable
              label="Users"
              columns={columns(denied("cluster", "ALTER"), setEditing, setDeleting)}
              total={list.users.length}
              row={(i) => list.users[i]}
              rowKey={(u) => u.name}
              minWidth={640}
              empty={
                <Empty title="No SCRAM users" guide="operate/security">
                  SCRAM users log in with a password that the cluster verifies.
                </Empty>
              }
            />
            <Command text={list.command} />
          </>
        )}
      </Show>
      {editing !== undefined && mechanisms && (
        <PasswordDialog user={editing} mechanisms={mechanisms} onClose={() => setEditing(undefined)} onDone={users.reload} />
      )}
      {deleting && <DeleteDialog user={deleting} onClose={() => setDeleting(undefined)} onDone={users.reload} />}
    </>
  );
}

const columns = (denied: string | undefined, change: (name: string) => void, remove: (name: string) => void): Column<User>[] => [
  { id: "name", title: "Name", width: "minmax(160px, 1fr)", value: (u) => u.name, cell: (u) => <span title={u.name}>{u.name}</span> },
  {
    id: "mechanisms",
    title: "Mechanisms",
    width: "minmax(240px, 1fr)",
    value: (u) => u.credentials.map((c) => `${c.mechanism} (${count(c.iterations)} iterations)`).join(", "),
  },
  {
    id: "actions",
    title: "",
    width: "250px",
    cell: (user) => (
      <span className="row">
        <button
          type="button"
          className="btn small"
          {...disabledBy(denied)}
          aria-label={`Change password for ${user.name}`}
          onClick={() => change(user.name)}
        >
          Change password…
        </button>
        <button
          type="button"
          className="btn small danger"
          {...disabledBy(denied)}
          aria-label={`Delete ${user.name}`}
          onClick={() => remove(user.name)}
        >
          Delete…
        </button>
      </span>
    ),
  },
];

interface PasswordProps {
  /** The user whose password changes, or "" to create a user. */
  user: string;
  mechanisms: ScramMechanism[];
  onClose: () => void;
  onDone: () => void;
}

function PasswordDialog({ user, mechanisms, onClose, onDone }: PasswordProps) {
  const { id } = useCluster();
  const newName = useInput(parseUser);
  const name = user || newName.value;
  const [mechanism, setMechanism] = useState(mechanisms[0]);
  const [password, setPassword] = useState("");
  const path = api(id, "/users");
  const change = user
    ? ({ method: "PATCH", path, body: { name, password } } as const)
    : ({ method: "POST", path, body: { name, mechanism, password } } as const);

  return (
    <ChangeDialog
      title={user ? `Change password for ${user}` : "Create user"}
      action={user ? "Change" : "Create"}
      onClose={onClose}
      onDone={onDone}
      fields={["name", "password"]}
      change={name && password ? change : undefined}
    >
      {(dryRun) => (
        <>
          {!user && <TextField label="Name" input={newName} error={fieldError(dryRun, "name")} data-first />}
          <Field label="Password" error={fieldError(dryRun, "password")}>
            <input
              className="input"
              type="password"
              autoComplete="new-password"
              value={password}
              onChange={(e) => setPassword(e.target.value)}
            />
          </Field>
          {user ? (
            <p className="muted">The new password replaces the old one for all of the user's mechanisms.</p>
          ) : (
            <Field label="Mechanism" hint="Only mechanisms in sasl.enabled.mechanisms are listed">
              <select className="input" value={mechanism} onChange={(e) => setMechanism(e.target.value as ScramMechanism)}>
                {mechanisms.map((m) => (
                  <option key={m}>{m}</option>
                ))}
              </select>
            </Field>
          )}
        </>
      )}
    </ChangeDialog>
  );
}

function DeleteDialog({ user, onClose, onDone }: { user: string; onClose: () => void; onDone: () => void }) {
  const { id } = useCluster();
  const [removeRoles, setRemoveRoles] = useState(false);
  return (
    <ChangeDialog<DeletedUser>
      title={`Delete ${user}`}
      action="Delete"
      danger
      onClose={onClose}
      onDone={onDone}
      change={{ method: "DELETE", path: api(id, `/users/${seg(user)}`), query: { removeRoles } }}
    >
      {({ result }) => (
        <>
          <p>
            {user} will no longer be able to authenticate. A brolga cluster also closes the user's connections and revokes its delegation
            tokens. The user's ACLs are not affected.
          </p>
          {(removeRoles || Boolean(result?.removable.length)) && (
            <Check label={`Remove from the roles ${result?.removable.join(", ") ?? ""}`} checked={removeRoles} onChange={setRemoveRoles} />
          )}
        </>
      )}
    </ChangeDialog>
  );
}
