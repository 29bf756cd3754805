import { useId } from "react";
import { get } from "../../api/client.ts";
import type { SubjectPage } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { useDebounced } from "../../lib/debounce.ts";
import { useLoad } from "../../lib/load.ts";

interface Props {
  value: string;
  onChange: (subject: string) => void;
  placeholder?: string;
  id?: string;
  "aria-label"?: string;
  "aria-describedby"?: string;
  "aria-invalid"?: boolean;
}

/** A subject name input with autocompletion. */
export function SubjectInput({ value, onChange, ...input }: Props) {
  const { id } = useCluster();
  const listId = useId();
  const search = useDebounced(value);
  const found = useLoad(`subject-names/${id}/${search}`, (signal) =>
    get<SubjectPage>(api(id, "/subjects"), { q: search, namesOnly: true, limit: 20 }, signal),
  ).data;

  return (
    <>
      <input
        {...input}
        className="input"
        list={listId}
        autoComplete="off"
        spellCheck={false}
        value={value}
        onChange={(e) => onChange(e.target.value)}
      />
      <datalist id={listId}>
        {found?.subjects.map((s) => (
          <option key={s.name} value={s.name} />
        ))}
      </datalist>
    </>
  );
}
