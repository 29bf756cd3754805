import { type FormEvent, useState } from "react";
import { get, seg } from "../../api/client.ts";
import type { Message, MessagePage } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { parseJson } from "../../lib/json.ts";
import { remember } from "../../lib/storage.ts";
import { Check } from "../../parts/Field.tsx";
import { Popover } from "../../parts/Popover.tsx";
import css from "./Messages.module.css";
import type { Deserializers } from "./deserializers.ts";
import { fieldNames } from "./fieldNames.ts";

interface Props {
  topic: string;
  deserializers: Deserializers;
  selected: string[];
  onChange: (fields: string[]) => void;
}

/** Selects the record fields to show as columns. Suggestions come from the newest records. */
export function Fields({ topic, deserializers, selected, onChange }: Props) {
  const { id } = useCluster();
  const [suggestions, setSuggestions] = useState<string[]>();
  const [text, setText] = useState("");

  const select = (fields: string[]) => {
    remember("fields", id, topic, fields.join(","));
    onChange(fields);
  };

  const loadSuggestions = () => {
    if (!suggestions)
      suggestFields(api(id, `/topics/${seg(topic)}/messages`), deserializers).then(setSuggestions, () => setSuggestions([]));
  };

  const add = (e: FormEvent) => {
    e.preventDefault();
    if (text.trim() && !selected.includes(text.trim())) select([...selected, text.trim()]);
    setText("");
  };

  const names = [...new Set([...selected, ...(suggestions ?? [])])];
  return (
    <Popover label={selected.length > 0 ? `${selected.length} columns` : "Columns"} name="Columns" onOpen={loadSuggestions}>
      <strong>Field columns</strong>
      {suggestions && names.length === 0 && <p className="muted">The newest records have no JSON fields.</p>}
      <div className={css.fields}>
        {names.map((name) => (
          <Check
            key={name}
            label={name}
            checked={selected.includes(name)}
            onChange={(on) => select(on ? [...selected, name] : selected.filter((c) => c !== name))}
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

/** Returns the paths of the fields and headers of the newest record with a JSON key or value, among the last 20. */
async function suggestFields(path: string, deserializers: Deserializers): Promise<string[]> {
  const page = await get<MessagePage>(path, { limit: 20, ...deserializers });
  const newest = page.messages.find((message) => message.value.format === "json" || message.key.format === "json");
  if (!newest) return [];

  // The records of a page can be truncated, and would then not parse.
  const message = await get<Message>(`${path}/${newest.partition}/${newest.offset}`, { ...deserializers });
  const json = (["value", "key"] as const).flatMap((part) => {
    const parsed = message[part].format === "json" ? parseJson(message[part].text ?? message[part].data) : undefined;
    return parsed ? fieldNames(parsed, part) : [];
  });
  return [...json, ...message.headers.map((h) => `headers[${JSON.stringify(h.name)}]`)];
}
