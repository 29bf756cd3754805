import { useState } from "react";
import type { Quota, QuotaChange, QuotaEntity, QuotaKey } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { parseId, parseName, type Parser, parseUser, valid } from "../../lib/parse.ts";
import { formatAmount } from "../../lib/units.ts";
import { ChangeDialog } from "../../parts/ChangeDialog.tsx";
import { Field } from "../../parts/Field.tsx";
import { Note } from "../../parts/Status.tsx";
import { inputOf, TextField, useInput } from "../../parts/TextField.tsx";
import { describeEntity, entityParts, formatQuota, isByteRate, quotaKeys, quotaKinds, quotaValue } from "./quotas.ts";

type Part = keyof QuotaEntity;

const scopes: Record<string, Part[]> = {
  User: ["user"],
  "Client ID": ["clientId"],
  "User and client ID": ["user", "clientId"],
  "IP address": ["ip"],
};

const nameFields: Record<Part, { label: string; hint: string }> = {
  user: { label: "User name", hint: "Leave empty for the default, which applies to each user separately" },
  clientId: { label: "Client ID", hint: "Leave empty for the default, which applies to each client ID separately" },
  ip: { label: "IP address", hint: "Leave empty for the default, which applies to each address separately" },
};

/** Other tools write the default as * or <default>, which would be stored as a name. */
const orDefault =
  (parse: Parser): Parser =>
  (text) =>
    ["*", "<default>"].includes(parse(text).value ?? "") ? { error: "Leave this field empty for the default." } : parse(text);

/** In bytes per second. Below it, a client waits for more than ten seconds after one batch of the default size. */
const minUsableRate = 1500;

interface Props {
  /** The quota to edit. Without one, the user names the entity. */
  quota?: Quota;
  /** The quotas as they are now. */
  all: Quota[];
  onClose: () => void;
  onDone: () => void;
}

/** Sets and removes the quotas of an entity. The fields that the user has not edited show its current quotas. */
export function QuotaDialog({ quota, all, onClose, onDone }: Props) {
  const { id } = useCluster();
  const [scope, setScope] = useState("User");
  const names = { user: useInput(orDefault(parseUser)), clientId: useInput(orDefault(parseId)), ip: useInput(orDefault(parseName)) };
  const [edits, setEdits] = useState<Partial<Record<QuotaKey, string>>>({});

  const parts = scopes[scope] ?? [];
  const named = valid(...parts.map((part) => names[part]));
  const entity: QuotaEntity = quota?.entity ?? Object.fromEntries(parts.map((part) => [part, names[part].value ?? ""]));
  const existing = all.find((q) => named && entityParts.every(([part]) => (q.entity[part] ?? null) === (entity[part] ?? null)));

  const fields = quotaKeys
    // The connection rate is the only quota of an IP address, and applies to no other entity.
    .filter((key) => (key === "connection_creation_rate") === (typeof entity.ip === "string"))
    .map((key) => {
      const before = existing?.values.find((v) => v.key === key)?.value;
      const exact = String(before ?? "");
      const text = edits[key] ?? formatAmount(exact, isByteRate(key) ? "bytes" : undefined) ?? exact;
      return { key, before, ...inputOf(text, (edit) => setEdits({ ...edits, [key]: edit }), quotaValue(key)) };
    });

  const changed = fields.filter((f) => !f.error && f.value !== f.before);
  const body: QuotaChange = {
    entity,
    set: changed.flatMap(({ key, value }) => (value === undefined ? [] : [{ key, value }])),
    remove: changed.filter((f) => f.value === undefined).map((f) => f.key),
  };
  const isDefault = Object.values(entity).includes("");
  const tooLow = body.set?.filter(({ key, value }) => isByteRate(key) && value < minUsableRate) ?? [];
  const complete = changed.length > 0 && named && valid(...fields);

  return (
    <ChangeDialog
      title={quota ? `Edit quotas of ${describeEntity(quota.entity)}` : "Add quota"}
      action="Save"
      checkRisks
      onClose={onClose}
      onDone={onDone}
      waiting={existing ? "Change a quota." : "Enter a quota."}
      change={complete ? { method: "POST", path: api(id, "/quotas"), body } : undefined}
    >
      {!quota && (
        <>
          <Field label="Applies to">
            <select className="input" data-first value={scope} onChange={(e) => setScope(e.target.value)}>
              {Object.keys(scopes).map((name) => (
                <option key={name}>{name}</option>
              ))}
            </select>
          </Field>
          {parts.map((part) => (
            <TextField key={part} {...nameFields[part]} input={names[part]} />
          ))}
        </>
      )}
      {fields.map((field) => (
        <TextField
          key={field.key}
          label={quotaKinds[field.key].name}
          hint={quotaKinds[field.key].hint}
          placeholder="Not set"
          input={field}
        />
      ))}
      {isDefault && changed.length > 0 && <Note level="warning">This default applies to every client without a quota of its own.</Note>}
      {tooLow.map(({ key, value }) => (
        <Note key={key} level="warning">
          {quotaKinds[key].name} of {formatQuota(key, value)} all but stops a client. A number without a unit is in bytes.
        </Note>
      ))}
      {!quota &&
        changed.map(
          ({ key, before, value }) =>
            before !== undefined && (
              <Note key={key} level="warning">
                {quotaKinds[key].name} of {describeEntity(entity)} is already {formatQuota(key, before)}. Saving{" "}
                {value === undefined ? "removes" : "replaces"} it.
              </Note>
            ),
        )}
    </ChangeDialog>
  );
}
