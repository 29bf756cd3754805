import { type FormEvent, useEffect, useRef, useState } from "react";
import { ApiError, get, request, seg } from "../../api/client.ts";
import type { ConnectorConfig, ConnectorPlugin, ConnectorPlugins, ConnectorResult } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { plural } from "../../lib/format.ts";
import { useLoad } from "../../lib/load.ts";
import { announce } from "../../lib/toast.ts";
import { Command } from "../../parts/Command.tsx";
import { Dialog, DialogButtons } from "../../parts/Dialog.tsx";
import { Field } from "../../parts/Field.tsx";
import { Show } from "../../parts/Page.tsx";
import { Note } from "../../parts/Status.tsx";
import { changes, classKey, type Config, parseConfig, withValue } from "./draft.ts";
import { Settings } from "./Settings.tsx";

interface Props {
  connect: string;
  /** The connector to edit, or undefined to create one. */
  connector?: string;
  onClose: () => void;
  onDone: () => void;
}

/** Creates or edits a connector, with a form that is built from the worker's validation or as JSON. */
export function ConnectorEditor(props: Props) {
  const { id } = useCluster();
  const loaded = useLoad(JSON.stringify([id, props.connect, props.connector]), async (signal) => ({
    plugins: (await get<ConnectorPlugins>(api(id, `/connector-plugins/${seg(props.connect)}`), {}, signal)).plugins,
    stored: props.connector
      ? await get<ConnectorConfig>(api(id, `/connectors/${seg(props.connect)}/${seg(props.connector)}`), {}, signal)
      : { config: {}, secrets: [] },
  }));

  return (
    <Dialog title={props.connector ? `Edit ${props.connector}` : `Create a connector on ${props.connect}`} onClose={props.onClose} wide>
      <Show of={loaded}>{(data) => <Editor {...props} {...data} />}</Show>
    </Dialog>
  );
}

/** A worker's validation. quiet hides its errors, because the user has not filled in the form yet. */
interface Validation {
  of: Config;
  result: ConnectorResult;
  quiet: boolean;
}

function Editor({ connect, connector, plugins, stored, onClose, onDone }: Props & { plugins: ConnectorPlugin[]; stored: ConnectorConfig }) {
  const { id } = useCluster();
  const [config, setConfig] = useState<Config>(stored.config);
  // The text of the JSON editor, or undefined while the form is shown. If it does not parse, config keeps the last value that did.
  const [json, setJson] = useState<{ text: string; error?: string }>();
  const [validation, setValidation] = useState<Validation>();
  const [error, setError] = useState<ApiError>();
  const [busy, setBusy] = useState(false);
  // Counts the calls of run, so that a call can tell that it has been superseded.
  const latestTurn = useRef(0);

  const path = api(id, `/connectors/${seg(connect)}`);
  const send = (draft: Config, dryRun: boolean) =>
    connector
      ? request<ConnectorResult>("PATCH", `${path}/${seg(connector)}`, { dryRun }, changes(stored.config, draft))
      : request<ConnectorResult>("POST", path, { dryRun }, { name: draft.name ?? "", config: draft });

  // Validation runs only on request: a plug-in may log in to an external system, and must not do so with half-typed values.
  // Each mode starts with a dry run. "describe" is for the plug-in's fields, and "save" goes on to apply a valid configuration.
  const run = async (draft: Config, mode: "describe" | "validate" | "save") => {
    const turn = ++latestTurn.current;
    setBusy(true);
    setError(undefined);

    try {
      const result = await send(draft, true);
      if (turn !== latestTurn.current) return;
      setValidation({ of: draft, result, quiet: mode === "describe" && !connector });

      if (mode !== "save" || result.errors > 0) return;
      const done = await send(draft, false);
      announce(done);
      onDone();
      onClose();
    } catch (problem) {
      if (turn === latestTurn.current) setError(ApiError.of(problem));
    } finally {
      if (turn === latestTurn.current) setBusy(false);
    }
  };

  // The fields of an existing connector are loaded once, on mount. Unmounting supersedes the call in progress, so that a save whose
  // validation is still running goes no further.
  useEffect(() => {
    if (connector) void run(stored.config, "describe");
    return () => void latestTurn.current++;
  }, []);

  const plugin = config[classKey] ?? "";
  const selectPlugin = (name: string) => {
    const next = withValue(config, classKey, name);
    setConfig(next);
    setValidation(undefined);
    void run(next, "describe");
  };

  const editJson = (text: string) => {
    try {
      setConfig(parseConfig(text));
      setJson({ text });
    } catch (problem) {
      setJson({ text, error: (problem as Error).message });
    }
  };

  const showForm = () => {
    setJson(undefined);
    // The plug-in may have been changed in the JSON, and the form needs its fields.
    if (plugin && validation?.of[classKey] !== plugin) void run(config, "describe");
  };

  const submit = (e: FormEvent) => {
    e.preventDefault();
    void run(config, "save");
  };

  const fields = (validation?.result.fields ?? []).map((f) => (validation?.quiet ? { ...f, errors: [] } : f));
  const invalid = fields.filter((f) => f.errors.length > 0);
  const errorOf = (name: string) => invalid.find((f) => f.name === name)?.errors.join(" ");
  // Every edit replaces the config object, so the outcome is shown only until the next edit.
  const outcome = validation?.of === config && !validation.quiet && !error && !json?.error ? validation.result : undefined;

  const pluginLabels = new Map(plugins.map((p) => [p.class, `${p.class.split(".").at(-1)} (${p.type})`]));
  const blocked = busy || !plugin || json?.error !== undefined;
  const saveLabel = connector ? "Save" : "Create";

  return (
    <form className="stack" onSubmit={submit}>
      <div className="choices" role="group" aria-label="Editor">
        <button type="button" className="btn small" aria-pressed={!json} disabled={json?.error !== undefined} onClick={showForm}>
          Form
        </button>
        <button
          type="button"
          className="btn small"
          aria-pressed={Boolean(json)}
          onClick={() => setJson(json ?? { text: JSON.stringify(config, null, 2) })}
        >
          JSON
        </button>
      </div>
      {json ? (
        <Field
          label="Configuration"
          error={json.error}
          hint={connector ? 'A secret keeps its value if you leave it as "hidden".' : "Include name and connector.class."}
        >
          <textarea className="input" rows={16} spellCheck={false} value={json.text} onChange={(e) => editJson(e.target.value)} />
        </Field>
      ) : (
        <>
          <div className="fields">
            <Field label="Name" error={errorOf("name")}>
              <input
                className="input"
                autoFocus={!connector}
                autoComplete="off"
                readOnly={Boolean(connector)}
                value={connector ?? config.name ?? ""}
                onChange={(e) => setConfig(withValue(config, "name", e.target.value))}
              />
            </Field>
            <Field label="Plug-in" error={errorOf(classKey)}>
              <select className="input" title={plugin} value={plugin} onChange={(e) => selectPlugin(e.target.value)}>
                {!pluginLabels.has(plugin) && <option value={plugin}>{plugin || "Select a plug-in"}</option>}
                {[...pluginLabels].map(([name, label]) => (
                  <option key={name} value={name}>
                    {label}
                  </option>
                ))}
              </select>
            </Field>
          </div>
          {plugin && <Settings config={config} stored={stored} fields={fields} onChange={setConfig} />}
        </>
      )}
      {error && (
        <Note level="bad">
          {error.message} {error.hint}
        </Note>
      )}
      {invalid.length > 0 && (
        <Note level="bad">
          The worker rejected {plural(invalid.length, "setting")}
          {json ? ":" : `: ${invalid.map((f) => f.name).join(", ")}.`}
          {json &&
            invalid.map((field) => (
              <div key={field.name}>
                <code>{field.name}</code>: {field.errors.join(" ")}
              </div>
            ))}
        </Note>
      )}
      {outcome?.errors === 0 && (
        <div role="status">
          <Note level="good">The configuration is valid.</Note>
        </div>
      )}
      {outcome?.warnings.map((w) => (
        <Note key={w} level="warning">
          {w}
        </Note>
      ))}
      <DialogButtons>
        {outcome && (
          <span>
            <Command text={outcome.command} />
          </span>
        )}
        <button type="button" className="btn" onClick={onClose}>
          Cancel
        </button>
        <button type="button" className="btn" disabled={blocked} onClick={() => void run(config, "validate")}>
          Validate
        </button>
        <button type="submit" className="btn primary" disabled={blocked}>
          {busy ? "Working…" : saveLabel}
        </button>
      </DialogButtons>
    </form>
  );
}
