import type { ReactNode } from "react";
import type { Deserializer } from "../../api/types.ts";
import { useCluster } from "../../lib/cluster.ts";
import { Check, Field } from "../../parts/Field.tsx";
import { Icon } from "../../parts/Icon.tsx";
import { Popover } from "../../parts/Popover.tsx";
import { Term } from "../../parts/Term.tsx";
import { TimeInput } from "../../parts/TimeInput.tsx";
import { deserializerLabels, type Deserializers, storeDeserializers } from "./deserializers.ts";
import { Fields } from "./Fields.tsx";
import css from "./Messages.module.css";
import { pageSizes, type View } from "./messageQuery.ts";
import { SearchBox } from "./SearchBox.tsx";
import { Searches } from "./Searches.tsx";
import type { useStartInputs } from "./startInputs.ts";

interface Props {
  view: View;
  inputs: ReturnType<typeof useStartInputs>;
  topic: string;
  partitions: number;
  set: (patch: Record<string, string | null>, replace?: boolean) => void;
  onRefresh: () => void;
  onUnapplied: (unapplied: boolean) => void;
  /** Why no action may use the view, which differs from what the fields show. */
  blocked?: string;
  /** The actions of the Export menu. */
  more: ReactNode;
}

/** The toolbar of the Records tab: start position, search, deserializers, columns and options. */
export function MessageControls({ view, inputs, topic, partitions, set, onRefresh, onUnapplied, blocked, more }: Props) {
  return (
    <div className={css.controls} role="search" aria-label={`Records in ${topic}`}>
      <select
        className="input"
        aria-label="Start position"
        value={view.position}
        onChange={(e) => set({ from: e.target.value === "newest" ? null : e.target.value, until: null })}
      >
        <option value="newest">Newest first</option>
        <option value="oldest">Oldest first</option>
        <option value="offset">From offset</option>
        <option value="time">From time</option>
        <option value="live">Live</option>
      </select>
      {view.position === "offset" && (
        <input
          className={`input ${css.offset}`}
          inputMode="numeric"
          aria-label="Offset"
          aria-invalid={Boolean(inputs.error) || undefined}
          placeholder="Offset"
          value={inputs.offset.text}
          onChange={(e) => inputs.offset.setText(e.target.value)}
        />
      )}
      {view.position === "time" && (
        <span className="row">
          <TimeInput label="Start time" input={inputs.start} />
          until (exclusive) <TimeInput label="End time" input={inputs.end} />
        </span>
      )}
      <SearchBox q={view.q} filter={view.filter} onSet={set} onUnapplied={onUnapplied} />
      {view.q && view.filter && (
        <button type="button" className="btn small" onClick={() => set({ q: null })}>
          Text: {view.q} <Icon name="close" size={12} />
        </button>
      )}
      <Searches topic={topic} blocked={blocked} />
      <Fields
        key={JSON.stringify(view.deserializers)} // discards the suggestions, which depend on the deserializers
        topic={topic}
        deserializers={view.deserializers}
        selected={view.fields}
        onChange={(fields) => set({ fields: fields.join(",") || null })}
      />
      <Partitions selected={view.partitions} partitions={partitions} set={set} />
      <Options topic={topic} view={view} set={set} />
      <Popover label="Export" name="Export">
        {blocked ?? more}
      </Popover>
      {view.position !== "live" && (
        <button type="button" className="btn quiet" aria-label="Refresh" title="Refresh" onClick={onRefresh}>
          <Icon name="refresh" />
        </button>
      )}
    </div>
  );
}

/** Less common options. The deserializers apply to the list, live tail, search, columns and export. */
function Options({ topic, view, set }: Pick<Props, "topic" | "view" | "set">) {
  const selected = view.deserializers;
  const { id, defaults, schemaRegistry } = useCluster();

  const effective = (param: keyof Deserializers) => selected[param] ?? defaults[param] ?? "auto";
  const key = effective("keyDeserializer");
  const value = effective("valueDeserializer").replace("auto", selected.valueMessage ?? "auto");

  const deserializerField = (label: string, param: keyof Deserializers) => (
    <Field label={label}>
      <select
        className="input"
        value={effective(param)}
        onChange={(e) => {
          storeDeserializers(id, topic, { ...selected, [param]: e.target.value as Deserializer });
          set({ [param]: e.target.value });
        }}
      >
        {Object.entries(deserializerLabels).map(([name, text]) => (
          <option key={name} value={name}>
            {text}
          </option>
        ))}
      </select>
    </Field>
  );

  // A Protobuf type replaces the detection of the "auto" deserializer, so that one is selected with it.
  const applyProtobufType = (form: FormData) => {
    const type = { protoSubject: String(form.get("subject")).trim(), valueMessage: String(form.get("message")).trim() };
    storeDeserializers(id, topic, { ...selected, ...type, valueDeserializer: "auto" });
    set({ ...type, valueDeserializer: "auto" });
  };

  const committed = view.isolation === "read_committed";
  const customized = key !== "auto" || value !== "auto";
  const summary = [customized && `${key} / ${value}`, committed && "committed"].filter(Boolean).join(", ");
  return (
    <Popover label={summary ? `Options: ${summary}` : "Options"} name="Options">
      {deserializerField("Key deserializer", "keyDeserializer")}
      {deserializerField("Value deserializer", "valueDeserializer")}
      {(schemaRegistry || selected.protoSubject) && (
        <form className="stack tight" action={applyProtobufType}>
          <Field label="Protobuf message" hint="For values without a schema ID">
            <input className="input" name="message" placeholder="shop.Order" defaultValue={selected.valueMessage} />
          </Field>
          <Field label="Defined in subject">
            <input className="input" name="subject" defaultValue={selected.protoSubject} />
          </Field>
          <button type="submit" className="btn small">
            Use this type
          </button>
        </form>
      )}
      {view.position !== "live" && (
        <Field label="Records per page">
          <select className="input" value={view.limit} onChange={(e) => set({ limit: e.target.value })}>
            {pageSizes.map((n) => (
              <option key={n}>{n}</option>
            ))}
          </select>
        </Field>
      )}
      <Check label="Committed only" checked={committed} onChange={(on) => set({ committed: on ? "1" : null })} />
    </Popover>
  );
}

/** Selects the partitions to read. The selection is summarized on the button. */
function Partitions({ selected, partitions, set }: { selected: number[] } & Pick<Props, "partitions" | "set">) {
  const toggle = (p: number) => {
    const list = selected.includes(p) ? selected.filter((c) => c !== p) : [...selected, p].sort((a, b) => a - b);
    set({ partitions: list.join(",") || null });
  };

  const summary = selected.length > 3 ? `${selected.length} of ${partitions}` : selected.join(", ");
  return (
    <Popover label={summary ? `Partitions: ${summary}` : "Partitions"} name="Partitions">
      <div className="row">
        <Term name="partition">Partitions</Term>{" "}
        <button type="button" className="btn small" disabled={selected.length === 0} onClick={() => set({ partitions: null })}>
          All
        </button>
      </div>
      <div className={css.partitions}>
        {Array.from({ length: partitions }, (_, p) => (
          <Check key={p} label={String(p)} checked={selected.includes(p)} onChange={() => toggle(p)} />
        ))}
      </div>
    </Popover>
  );
}
