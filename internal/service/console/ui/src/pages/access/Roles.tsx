import { useState } from "react";
import { get, seg } from "../../api/client.ts";
import type { AccessRole, RoleList } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { count } from "../../lib/format.ts";
import { useLoad } from "../../lib/load.ts";
import { parseName, parsePrincipal } from "../../lib/parse.ts";
import { disabledBy } from "../../lib/permissions.ts";
import { ChangeDialog, fieldError } from "../../parts/ChangeDialog.tsx";
import { Command } from "../../parts/Command.tsx";
import { type Column, DataTable } from "../../parts/DataTable.tsx";
import { Search } from "../../parts/Field.tsx";
import { Show } from "../../parts/Page.tsx";
import { Empty } from "../../parts/Plain.tsx";
import { TextField, useInput } from "../../parts/TextField.tsx";

/** A role and one of its members. Without a member, it stands for the whole role. */
interface Membership {
  role: AccessRole;
  member?: string;
}

const memberships = (role: AccessRole): Membership[] =>
  role.members.length ? role.members.map((member) => ({ role, member })) : [{ role }];

/** Lists and manages the members of roles. */
export function Roles() {
  const { id, denied } = useCluster();
  const [adding, setAdding] = useState(false);
  const [removing, setRemoving] = useState<Membership>();
  const [search, setSearch] = useState("");
  const roles = useLoad(`roles/${id}`, (signal) => get<RoleList>(api(id, "/roles"), {}, signal));

  const rows = (roles.data?.roles ?? [])
    .flatMap(memberships)
    .filter((m) => `${m.role.name} ${m.member ?? ""}`.toLowerCase().includes(search.trim().toLowerCase()));

  return (
    <>
      <Show of={roles}>
        {(list) => (
          <>
            <div className="row">
              <button type="button" className="btn primary" {...disabledBy(denied("cluster", "ALTER"))} onClick={() => setAdding(true)}>
                Add member
              </button>
              <Search label="Search roles and members" value={search} onChange={setSearch} />
              <span className="muted">An ACL for Role:name applies to all members of the role.</span>
            </div>
            <DataTable
              label="Roles"
              columns={columns(denied("cluster", "ALTER"), setRemoving)}
              total={rows.length}
              row={(i) => rows[i]}
              rowKey={(m) => `${m.role.name} ${m.member}`}
              minWidth={760}
              empty={
                search ? (
                  "No matching roles."
                ) : (
                  <Empty title="No roles" guide="operate/security">
                    A role gives its ACLs to all of its members. Adding the first member creates a role.
                  </Empty>
                )
              }
            />
            <Command text={list.command} />
          </>
        )}
      </Show>
      {adding && <AddDialog roles={roles.data?.roles ?? []} onClose={() => setAdding(false)} onDone={roles.reload} />}
      {removing && <RemoveDialog {...removing} onClose={() => setRemoving(undefined)} onDone={roles.reload} />}
    </>
  );
}

const columns = (denied: string | undefined, remove: (m: Membership) => void): Column<Membership>[] => [
  {
    id: "role",
    title: "Role",
    width: "minmax(160px, 1fr)",
    value: (m) => m.role.name,
    cell: (m) => <span title={m.role.name}>{m.role.name}</span>,
  },
  {
    id: "member",
    title: "Member",
    width: "minmax(200px, 2fr)",
    value: (m) => m.member,
    cell: (m) => (m.member ? <span title={m.member}>{m.member}</span> : <span className="muted">no members</span>),
  },
  { id: "acls", title: "ACLs", width: "80px", value: (m) => `${count(m.role.allows)} allow, ${count(m.role.denies)} deny` },
  {
    id: "actions",
    title: "",
    width: "230px",
    cell: (membership) =>
      membership.member && (
        <span className="row">
          <button
            type="button"
            className="btn small"
            {...disabledBy(denied)}
            aria-label={`Remove ${membership.member} from ${membership.role.name}`}
            onClick={() => remove(membership)}
          >
            Remove…
          </button>
          <button
            type="button"
            className="btn small danger"
            {...disabledBy(denied)}
            aria-label={`Delete role ${membership.role.name}`}
            onClick={() => remove({ role: membership.role })}
          >
            Delete role…
          </button>
        </span>
      ),
  },
];

interface DialogProps {
  onClose: () => void;
  onDone: () => void;
}

function AddDialog({ roles, onClose, onDone }: DialogProps & { roles: AccessRole[] }) {
  const { id } = useCluster();
  const name = useInput(parseName);
  const member = useInput(parsePrincipal);
  const body = { name: name.value, members: [member.value] };

  return (
    <ChangeDialog
      title="Add a member to a role"
      action="Add"
      onClose={onClose}
      onDone={onDone}
      fields={["name", "members"]}
      change={name.value && member.value ? { method: "POST", path: api(id, "/roles"), body } : undefined}
    >
      {(dryRun) => (
        <>
          <TextField
            label="Role"
            hint="An existing role or a new one"
            input={name}
            error={fieldError(dryRun, "name")}
            data-first
            list="role-names"
          />
          <datalist id="role-names">
            {roles.map((r) => (
              <option key={r.name} value={r.name} />
            ))}
          </datalist>
          <TextField label="Member" hint="Such as User:alice or Group:payments" input={member} error={fieldError(dryRun, "members")} />
        </>
      )}
    </ChangeDialog>
  );
}

/** Removes a member from a role or, without a member, deletes the role. */
function RemoveDialog({ role, member, onClose, onDone }: DialogProps & Membership) {
  const { id } = useCluster();
  return (
    <ChangeDialog
      title={member ? `Remove ${member} from ${role.name}` : `Delete role ${role.name}`}
      action={member ? "Remove" : "Delete"}
      danger
      onClose={onClose}
      onDone={onDone}
      change={
        member
          ? { method: "POST", path: api(id, "/roles"), body: { name: role.name, members: [member], remove: true } }
          : { method: "DELETE", path: api(id, `/roles/${seg(role.name)}`) }
      }
    >
      <p>
        {member ? "The member is" : "All members are"} removed at once, also for open connections. The role's ACLs remain.
        {role.denies > 0 && " This role has DENY ACLs, so leaving it can grant access."}
      </p>
    </ChangeDialog>
  );
}
