import { useId } from "react";
import { get } from "../api/client.ts";
import type { TopicPage } from "../api/types.ts";
import { api, useCluster } from "../lib/cluster.ts";
import { useLoad } from "../lib/load.ts";
import { TrimmedInput } from "./TextField.tsx";

interface Props {
  value: string;
  onChange: (topic: string) => void;
  /** Suggestions that are listed first while the input is empty. */
  first?: string[];
  placeholder?: string;
  id?: string;
  "aria-describedby"?: string;
  "aria-invalid"?: boolean;
}

/** A topic name input with autocompletion. */
export function TopicInput({ value, onChange, first = [], ...input }: Props) {
  const { id } = useCluster();
  const list = useId();
  const found = useLoad(`topic-names/${id}/${value}`, (signal) => get<TopicPage>(api(id, "/topics"), { q: value, limit: 20 }, signal)).data;
  const names = [...new Set([...(value ? [] : first), ...(found?.topics ?? []).map((t) => t.name)])];

  return (
    <>
      <TrimmedInput {...input} list={list} value={value} onChange={onChange} />
      <datalist id={list}>
        {names.map((n) => (
          <option key={n} value={n} />
        ))}
      </datalist>
    </>
  );
}
