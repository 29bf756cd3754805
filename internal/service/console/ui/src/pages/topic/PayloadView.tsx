import { useMemo, useState } from "react";
import { Link } from "wouter";
import { failure } from "../../api/client.ts";
import type { Payload, RecordSchema } from "../../api/types.ts";
import { to, useCluster } from "../../lib/cluster.ts";
import { bytes } from "../../lib/format.ts";
import { parseJson, prettyJson } from "../../lib/json.ts";
import { bytesOf, hexDump } from "../../lib/message.ts";
import { CopyButton } from "../../parts/Command.tsx";
import { JsonTree } from "../../parts/JsonTree.tsx";
import { Note } from "../../parts/Status.tsx";
import { schemaName, typeLabels } from "../schemas/schemas.ts";
import { deserializerLabels } from "./deserializers.ts";
import css from "./Messages.module.css";

type Mode = "tree" | "pretty" | "raw" | "decoded" | "hex";

interface Props {
  name: string;
  payload: Payload;
  /** The download URL of the complete raw data. */
  download: string;
  onMore?: () => void;
}

/** Shows a key or a value in a selectable mode. Content is always rendered as text, never as markup. */
export function PayloadView({ name, payload: p, download, onMore }: Props) {
  const decoded = p.text !== undefined;
  const textTruncated = decoded ? p.textTruncated : p.truncated;
  const json = useMemo(() => (p.format === "json" && !textTruncated ? parseJson(p.text ?? p.data) : undefined), [p, textTruncated]);

  const [selected, setSelected] = useState<Mode>();
  // The first mode is the default.
  const modes: Mode[] = [
    ...(json ? (["tree", "pretty"] as const) : []),
    ...(decoded ? (["decoded"] as const) : []),
    ...(p.encoding === "text" ? (["raw"] as const) : []),
    "hex",
  ];
  const mode = selected && modes.includes(selected) ? selected : modes[0]!;

  if (p.null)
    return (
      <section className="stack tight">
        <h3>{name}</h3>
        <p className={css.null}>null</p>
      </section>
    );

  const showsBytes = mode === "hex" || mode === "raw";
  const text = mode === "hex" ? hexDump(bytesOf(p)) : mode === "raw" ? p.data : mode === "decoded" ? p.text! : prettyJson(json!);

  /** Returns the complete data in the selected mode, downloading it if the payload is truncated. */
  const fullText = async () => {
    let data = bytesOf(p);
    if (p.truncated) {
      const response = await fetch(download, { credentials: "same-origin" });
      if (!response.ok) throw await failure(response);
      data = new Uint8Array(await response.arrayBuffer());
    }
    return mode === "hex" ? hexDump(data, Infinity) : new TextDecoder("utf-8", { ignoreBOM: true }).decode(data);
  };

  return (
    <section className="stack tight">
      <div className="row">
        <h3>{name}</h3>
        <span className="muted">
          {bytes(p.size)}
          {decoded && p.deserializer && !p.schema && ` · ${deserializerLabels[p.deserializer]}`}
        </span>
        <span className={css.views} role="group" aria-label={`${name} display mode`}>
          {modes.map((f) => (
            <button key={f} type="button" className="btn small quiet" aria-pressed={f === mode} onClick={() => setSelected(f)}>
              {f}
            </button>
          ))}
        </span>
        <CopyButton text={showsBytes ? fullText : text} label={`Copy ${name.toLowerCase()}`} />
        <a className="btn small quiet" href={download} download>
          Download
        </a>
      </div>
      {p.schema && (decoded || p.schema.subject) && <SchemaLine schema={p.schema} />}
      {p.error && <Note level="warning">{p.error}</Note>}
      {mode === "tree" ? (
        <JsonTree value={json!} />
      ) : (
        <pre className={`${css.payload} ${mode === "hex" ? css.hex : ""}`} tabIndex={0} aria-label={name}>
          {text}
        </pre>
      )}
      {(showsBytes ? p.truncated : textTruncated) && (
        <p className="muted">
          Truncated. Full size: {bytes(p.size)}.{" "}
          {onMore && (
            <button type="button" className="btn small" onClick={onMore}>
              Show more
            </button>
          )}
        </p>
      )}
    </section>
  );
}

/** Names the schema of a key or value, and links to it. */
function SchemaLine({ schema: s }: { schema: RecordSchema }) {
  const { id } = useCluster();
  return (
    <p className={`muted ${css.schema}`}>
      {s.type && `${typeLabels[s.type]} · `}
      {s.subject ? <Link href={to.subject(id, s.subject, s.version)}>{schemaName(s)}</Link> : schemaName(s)}
      {s.inHeader && " (in a header)"}
      {s.message && ` · ${s.message}`}
    </p>
  );
}
