import { useMemo, useState } from "react";
import { Link } from "wouter";
import { failure } from "../../api/client.ts";
import type { Payload, RecordSchema } from "../../api/types.ts";
import { to, useCluster } from "../../lib/cluster.ts";
import { bytes } from "../../lib/format.ts";
import { type Json, parseJson, prettyJson } from "../../lib/json.ts";
import { bytesOf, hexDump } from "../../lib/message.ts";
import { CopyButton } from "../../parts/Command.tsx";
import { JsonTree } from "../../parts/JsonTree.tsx";
import { Note } from "../../parts/Status.tsx";
import { schemaName, typeLabels } from "../schemas/schemas.ts";
import { deserializerLabels } from "./deserializers.ts";
import css from "./Messages.module.css";
import { Download } from "../../parts/Download.tsx";

type Mode = "tree" | "pretty" | "raw" | "decoded" | "hex";

interface Props {
  name: string;
  payload: Payload;
  /** The download URL of the complete raw data. */
  download: string;
  onMore?: () => void;
}

/** Shows a key or a value in a selectable mode. Content is always rendered as text, never as markup. */
export function PayloadView({ name, payload, download, onMore }: Props) {
  const decoded = payload.text !== undefined;
  const textTruncated = decoded ? payload.textTruncated : payload.truncated;
  const json = useMemo(
    () => (payload.format === "json" && !textTruncated ? parseJson(payload.text ?? payload.data) : undefined),
    [payload, textTruncated],
  );

  const [selected, setSelected] = useState<Mode>();
  // The first mode is the default.
  const modes: Mode[] = [
    ...(json ? (["tree", "pretty"] as const) : []),
    ...(decoded ? (["decoded"] as const) : []),
    ...(payload.encoding === "text" ? (["raw"] as const) : []),
    "hex",
  ];
  const mode = selected && modes.includes(selected) ? selected : modes[0]!;

  if (payload.null)
    return (
      <section className="stack tight">
        <h3>{name}</h3>
        <p className={css.null}>null</p>
      </section>
    );

  const showsBytes = mode === "hex" || mode === "raw";
  const text = textOf(payload, mode, json);

  /** Returns the complete data in the selected mode, downloading it if the payload is truncated. */
  const fullText = async () => {
    let data = bytesOf(payload);
    if (payload.truncated) {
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
          {bytes(payload.size)}
          {decoded && payload.deserializer && !payload.schema && ` · ${deserializerLabels[payload.deserializer]}`}
        </span>
        <span className={css.views} role="group" aria-label={`${name} display mode`}>
          {modes.map((option) => (
            <button
              key={option}
              type="button"
              className="btn small quiet"
              aria-pressed={option === mode}
              onClick={() => setSelected(option)}
            >
              {option}
            </button>
          ))}
        </span>
        <CopyButton text={showsBytes ? fullText : text} label={`Copy ${name.toLowerCase()}`} />
        <Download className="btn small quiet" href={download}>
          Download
        </Download>
      </div>
      {payload.schema && (decoded || payload.schema.subject) && <SchemaLine schema={payload.schema} />}
      {payload.error && <Note level="warning">{payload.error}</Note>}
      {mode === "tree" ? (
        <JsonTree value={json!} />
      ) : (
        <pre className={`${css.payload} ${mode === "hex" ? css.hex : ""}`} tabIndex={0} aria-label={name}>
          {text}
        </pre>
      )}
      {(showsBytes ? payload.truncated : textTruncated) && (
        <p className="muted">
          Truncated. Full size: {bytes(payload.size)}.{" "}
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

/** Returns the text of a payload in a mode that it supports. For the tree, that is the text to copy. */
function textOf(payload: Payload, mode: Mode, json: Json | undefined): string {
  if (mode === "hex") return hexDump(bytesOf(payload));
  if (mode === "raw") return payload.data;
  return mode === "decoded" ? payload.text! : prettyJson(json!);
}

/** Names the schema of a key or value, and links to it. */
function SchemaLine({ schema }: { schema: RecordSchema }) {
  const { id } = useCluster();
  return (
    <p className={`muted ${css.schema}`}>
      {schema.type && `${typeLabels[schema.type]} · `}
      {schema.subject ? <Link href={to.subject(id, schema.subject, schema.version)}>{schemaName(schema)}</Link> : schemaName(schema)}
      {schema.inHeader && " (in a header)"}
      {schema.message && ` · ${schema.message}`}
    </p>
  );
}
