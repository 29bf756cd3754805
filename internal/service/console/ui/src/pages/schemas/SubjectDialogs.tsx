import { useEffect, useState } from "react";
import type { Compatibility, CompatibilityChange, SubjectDeletion } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { ChangeDialog } from "../../parts/ChangeDialog.tsx";
import { Check, Field } from "../../parts/Field.tsx";
import { Note } from "../../parts/Status.tsx";
import { levels, subjectPath } from "./schemas.ts";

interface CompatibilityProps {
  /** If absent, the dialog changes the global level. */
  subject?: string;
  /** The level that is set. Absent for a subject that inherits the global level. */
  current?: Compatibility;
  global?: Compatibility;
  onClose: () => void;
  reload: () => void;
}

/** Changes the compatibility level of a subject, or the global one. */
export function CompatibilityDialog({ subject, current, global, onClose, reload }: CompatibilityProps) {
  const { id } = useCluster();
  const initial = current ?? (subject ? undefined : "BACKWARD");
  const [chosen, setChosen] = useState<string>();
  const level = ((chosen ?? initial) || undefined) as Compatibility | undefined;
  useEffect(reload, [reload]); // the page may have been loaded long ago

  const path = subject ? `${subjectPath(id, subject)}/config` : api(id, "/schema-registry/config");
  const body: CompatibilityChange = { compatibility: level };
  const effective = level ?? global;

  return (
    <ChangeDialog
      title={subject ? `Compatibility of ${subject}` : "Default compatibility"}
      action="Save"
      onClose={onClose}
      onDone={reload}
      waiting="Select another level."
      change={level === current ? undefined : { method: "PATCH", path, body }}
    >
      <Field label="Compatibility level" hint={effective && levels[effective]}>
        <select className="input" value={level ?? ""} onChange={(e) => setChosen(e.target.value)}>
          {subject && <option value="">Default{global && ` (${global})`}</option>}
          {Object.keys(levels).map((name) => (
            <option key={name}>{name}</option>
          ))}
        </select>
      </Field>
      <p className="muted">
        The level applies to new versions{!subject && " of all subjects without a level of their own"}. Existing versions are not checked
        again.
      </p>
    </ChangeDialog>
  );
}

interface DeleteProps {
  subject: string;
  /** If absent, all versions are deleted. */
  version?: number;
  /** Whether the subject or version is already soft-deleted. */
  deleted: boolean;
  onClose: () => void;
  onDone: (permanent: boolean) => void;
}

/** Deletes a subject or a version. A permanent deletion must be confirmed by typing the subject's name. */
export function DeleteDialog({ subject, version, deleted, onClose, onDone }: DeleteProps) {
  const { id } = useCluster();
  const [permanent, setPermanent] = useState(deleted);

  const body: SubjectDeletion = { version, permanent };
  const what = version ? "this version" : "this subject";

  return (
    <ChangeDialog
      title={version ? `Delete version ${version} of ${subject}` : `Delete ${subject}`}
      action={permanent ? "Delete permanently" : "Soft-delete"}
      danger
      confirm={permanent ? subject : undefined}
      onClose={onClose}
      onDone={() => onDone(permanent)}
      change={{ method: "POST", path: `${subjectPath(id, subject)}/delete`, body }}
    >
      {!deleted && (
        <>
          <p>
            A soft deletion hides {what} from producers and from compatibility checks. Consumers can still read the records that were
            written with it.
          </p>
          <Check label="Delete permanently" checked={permanent} onChange={setPermanent} />
        </>
      )}
      {permanent && <Note level="warning">Records that were written with {what} may become unreadable. This cannot be undone.</Note>}
    </ChangeDialog>
  );
}
