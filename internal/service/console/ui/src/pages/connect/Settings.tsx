import { useId, useState } from "react";
import type { ConnectorConfig, ConnectorField } from "../../api/types.ts";
import { Check, Field } from "../../parts/Field.tsx";
import css from "./Connect.module.css";
import { classKey, type Config, withValue } from "./draft.ts";

interface Props {
  config: Config;
  stored: ConnectorConfig;
  fields: ConnectorField[];
  onChange: (config: Config) => void;
}

/** Returns a field for a setting that the worker's validation does not describe. */
const undeclared = (name: string): ConnectorField => ({ name, type: "", required: false, secret: false, options: [], errors: [] });

/** A connector's settings. At first it shows those that are set, required, important or invalid. */
export function Settings({ config, stored, fields, onChange }: Props) {
  const [search, setSearch] = useState("");
  const [showAll, setShowAll] = useState(false);
  // A setting stays visible after its value has been cleared.
  const [touched, setTouched] = useState<string[]>([]);

  const declared = new Map(fields.map((f) => [f.name, f]));
  const names = [...new Set([...declared.keys(), ...Object.keys(stored.config), ...touched, ...Object.keys(config)])];

  const query = search.trim();
  const essential = (f: ConnectorField) =>
    f.required || f.importance === "HIGH" || f.errors.length > 0 || Object.hasOwn(config, f.name) || touched.includes(f.name);
  const shown = names
    .filter((name) => name !== "name" && name !== classKey)
    .map((name) => declared.get(name) ?? undeclared(name))
    .filter((f) => (query ? f.name.toLowerCase().includes(query.toLowerCase()) : showAll || essential(f)));

  const set = (name: string, value: string | undefined) => {
    if (!touched.includes(name)) setTouched([...touched, name]);
    onChange(withValue(config, name, value));
  };

  return (
    <>
      <div className="row">
        <input
          type="search"
          className={`input ${css.search}`}
          placeholder="Find or add a setting"
          aria-label="Find or add a setting"
          value={search}
          onChange={(e) => setSearch(e.target.value)}
          // Enter would submit the editor's form.
          onKeyDown={(e) => e.key === "Enter" && e.preventDefault()}
        />
        <button type="button" className="btn" disabled={!query || names.includes(query)} onClick={() => setTouched([...touched, query])}>
          Add setting
        </button>
        <Check label="Show all" checked={showAll} onChange={setShowAll} />
      </div>
      <div className={`stack ${css.settings}`}>
        {shown.map((field) => (
          <Setting
            key={field.name}
            field={field}
            value={Object.hasOwn(config, field.name) ? config[field.name] : undefined}
            placeholder={stored.secrets.includes(field.name) ? stored.config[field.name] : undefined}
            onChange={(value) => set(field.name, value)}
          />
        ))}
      </div>
    </>
  );
}

interface SettingProps {
  field: ConnectorField;
  value: string | undefined;
  /** What stands for the stored secret, if there is one. */
  placeholder: string | undefined;
  onChange: (value: string | undefined) => void;
}

function Setting({ field, value, placeholder, onChange }: SettingProps) {
  const listId = useId();

  const kept = placeholder !== undefined && value === placeholder;
  const options = field.type === "BOOLEAN" ? ["true", "false"] : field.options;

  const whenEmpty = placeholder !== undefined ? "Will be removed" : field.default;
  const control = {
    className: "input",
    spellCheck: false,
    value: kept ? "" : (value ?? ""),
    placeholder: kept ? "Unchanged" : whenEmpty,
    // Clearing the input restores a stored secret, and removes any other setting.
    onChange: (e: { target: { value: string } }) => onChange(e.target.value || placeholder),
  };
  const secret = field.secret || placeholder !== undefined;

  return (
    <>
      <Field
        label={field.required ? `${field.name} (required)` : field.name}
        // A plug-in's documentation can contain HTML tags.
        hint={field.doc?.replace(/<\/?[a-z]+\s*\/?>/g, " ")}
        error={field.errors.join(" ")}
        aside={
          placeholder !== undefined && (
            <button
              type="button"
              className="btn quiet small"
              aria-label={`${kept ? "Remove" : "Keep"} the stored ${field.name}`}
              onClick={() => onChange(kept ? undefined : placeholder)}
            >
              {kept ? "Remove" : "Keep"}
            </button>
          )
        }
      >
        {value?.includes("\n") ? (
          <textarea {...control} rows={4} />
        ) : (
          <input
            {...control}
            type={secret ? "password" : "text"}
            autoComplete={secret ? "new-password" : "off"}
            list={options.length > 0 ? listId : undefined}
            onPaste={(e) => {
              // An input would drop the line breaks of a PEM key or a query.
              const text = e.clipboardData.getData("text").trim();
              if (!text.includes("\n")) return;
              e.preventDefault();
              onChange(text);
            }}
          />
        )}
      </Field>
      {options.length > 0 && (
        <datalist id={listId}>
          {options.map((o) => (
            <option key={o} value={o} />
          ))}
        </datalist>
      )}
    </>
  );
}
