import { type FormEvent, useState } from "react";
import { get, seg } from "../../api/client.ts";
import type { Message, MessagePage } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { parseJson } from "../../lib/json.ts";
import { Check } from "../../parts/Field.tsx";
import { Popover } from "../../parts/Popover.tsx";
import css from "./Messages.module.css";
import type { Deserializers } from "./deserializers.ts";
import { fieldNames, rememberFields } from "./fieldNames.ts";

interface Props {
  topic: string;
  deserializers: Deserializers;
  chosen: string[];
  onChange: (fields: string[]) => void;
}

/** Selects the record fields to show as columns. Suggestions come from the newest records. */
export function Fields({ topic, deserializers, chosen, onChange }: Props) {
  const { id } = useCluster();
  const [known, setKnown] = useState<string[]>();
  const [text, setText] = useState("");
  const choose = (fields: string[]) => {
    rememberFields(topic, fields);
    onChange(fields);
  };
  const learn = () => {
    if (!known) offered(api(id, `/topics/${seg(topic)}/messages`), deserializers).then(setKnown, () => setKnown([]));
  };
  const add = (e: FormEvent) => {
    e.preventDefault();
    if (text.trim() && !chosen.includes(text.trim())) choose([...chosen, text.trim()]);
    setText("");
  };
  const names = [...new Set([...chosen, ...(known ?? [])])];
  return (
    <Popover label={chosen.length > 0 ? `${chosen.length} columns` : "Columns"} name="Columns" onOpen={learn}>
      <strong>Field columns</strong>
      {known && names.length === 0 && <p className="muted">The newest records have no JSON fields.</p>}
      <div className={css.fields}>
        {names.map((name) => (
          <Check
            key={name}
            label={name}
            checked={chosen.includes(name)}
            onChange={(on) => choose(on ? [...chosen, name] : chosen.filter((c) => c !== name))}
          />
        ))}
      </div>
      <form className="row" onSubmit={add}>
        <input
          className="input mono grow"
          aria-label="Field path"
          placeholder="value.items[0].price"
          value={text}
          onChange={(e) => setText(e.target.value)}
        />
        <button type="submit" className="btn small">
          Add
        </button>
      </form>
    </Popover>
  );
}

/** Returns the field paths of the newest record with a JSON key or value. */
async function offered(path: string, deserializers: Deserializers): Promise<string[]> {
  const page = await get<MessagePage>(path, { limit: 20, ...deserializers });
  const newest = page.messages.find((m) => m.value.format === "json" || m.key.format === "json");
  if (!newest) return [];
  const m = await get<Message>(`${path}/${newest.partition}/${newest.offset}`, { ...deserializers });
  const json = (["value", "key"] as const).flatMap((part) => {
    const parsed = m[part].format === "json" ? parseJson(m[part].text ?? m[part].data) : undefined;
    return parsed ? fieldNames(parsed, part) : [];
  });
  return [...json, ...m.headers.map((h) => `headers[${JSON.stringify(h.name)}]`)];
}
