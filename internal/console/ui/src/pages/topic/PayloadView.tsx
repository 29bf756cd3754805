import { useMemo, useState } from "react";
import { failure } from "../../api/client.ts";
import type { Payload } from "../../api/types.ts";
import { formatsOf } from "../../lib/binary.ts";
import { bytes } from "../../lib/format.ts";
import { parseJson, prettyJson } from "../../lib/json.ts";
import { bytesOf, hexDump } from "../../lib/message.ts";
import { CopyButton } from "../../parts/Command.tsx";
import { JsonTree } from "../../parts/JsonTree.tsx";
import css from "./Messages.module.css";

/** A form: tree, pretty, raw, hex, or the name of a binary format. */
type Form = string;

interface Props {
  name: string;
  payload: Payload;
  /** Where the bytes can be had, whole. */
  download: string;
  onMore?: () => void;
}

/** JSON with its lines, any other text as it is. */
function readable(text: string): string {
  const json = parseJson(text);
  return json ? prettyJson(json) : text;
}

/** A key or a value in the forms that it can be looked at in. Content is text, never markup. */
export function PayloadView({ name, payload: p, download, onMore }: Props) {
  const json = useMemo(() => (p.format === "json" && !p.truncated ? parseJson(p.data) : undefined), [p]);
  const binary = useMemo(() => (p.encoding === "base64" && !p.truncated ? formatsOf(bytesOf(p)) : new Map<string, string>()), [p]);
  const [chosen, setChosen] = useState<Form>();
  const forms: Form[] = [
    ...(json ? (["tree", "pretty"] as const) : []),
    ...(p.encoding === "text" ? (["raw"] as const) : []),
    "hex",
    ...binary.keys(),
  ];
  const form = chosen && forms.includes(chosen) ? chosen : forms[0]!;
  if (p.null)
    return (
      <section className="stack tight">
        <h3>{name}</h3>
        <p className={css.null}>null</p>
      </section>
    );
  const decoded = binary.get(form);
  const text =
    decoded !== undefined ? readable(decoded) : form === "hex" ? hexDump(bytesOf(p)) : form === "pretty" ? prettyJson(json!) : p.data;
  /** All of it, in the form that is chosen, however much of it is on the page. */
  const whole = async () => {
    let data = bytesOf(p);
    if (p.truncated) {
      const response = await fetch(download, { credentials: "same-origin" });
      if (!response.ok) throw await failure(response);
      data = new Uint8Array(await response.arrayBuffer());
    }
    return form === "hex" ? hexDump(data, Infinity) : new TextDecoder("utf-8", { ignoreBOM: true }).decode(data);
  };
  return (
    <section className="stack tight">
      <div className="row">
        <h3>{name}</h3>
        <span className="muted">
          {bytes(p.size)}
          {p.number !== undefined && ` · as a number ${p.number}`}
        </span>
        <span className={css.views} role="group" aria-label={`Forms of the ${name.toLowerCase()}`}>
          {forms.map((f) => (
            <button key={f} type="button" className="btn small quiet" aria-pressed={f === form} onClick={() => setChosen(f)}>
              {f}
            </button>
          ))}
        </span>
        <CopyButton
          text={decoded !== undefined ? text : form === "tree" || form === "pretty" ? prettyJson(json!) : whole}
          label={`Copy the ${name.toLowerCase()}`}
        />
        <a className="btn small quiet" href={download} download>
          Save
        </a>
      </div>
      {form === "tree" ? (
        <JsonTree value={json!} />
      ) : (
        <pre className={`${css.payload} ${form === "hex" ? css.hex : ""}`} tabIndex={0} aria-label={name}>
          {text}
        </pre>
      )}
      {p.truncated && (
        <p className="muted">
          The beginning of {bytes(p.size)}.{" "}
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
