import { useState } from "react";
import type { Quota, QuotaChange, QuotaEntity, QuotaKey } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { formatAmount, parseAmount } from "../../lib/units.ts";
import { ChangeDialog } from "../../parts/ChangeDialog.tsx";
import { Field } from "../../parts/Field.tsx";
import { describeEntity, isByteRate, quotaKeys, quotaKinds } from "./quotas.ts";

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

const unitOf = (key: QuotaKey) => (isByteRate(key) ? "bytes" : undefined);

/** Adds quotas to an entity or, if quota is given, edits its quotas. */
export function QuotaDialog({ quota, onClose, onDone }: { quota?: Quota; onClose: () => void; onDone: () => void }) {
  const { id } = useCluster();
  const [scope, setScope] = useState("User");
  const [names, setNames] = useState<Record<Part, string>>({ user: "", clientId: "", ip: "" });
  const [texts, setTexts] = useState<Partial<Record<QuotaKey, string>>>(() =>
    Object.fromEntries((quota?.values ?? []).map((v) => [v.key, formatAmount(String(v.value), unitOf(v.key)) ?? String(v.value)])),
  );

  const parts = scopes[scope] ?? [];
  const entity: QuotaEntity = quota?.entity ?? Object.fromEntries(parts.map((part) => [part, names[part]]));

  const fields = quotaKeys
    // The connection rate is the only quota of an IP address, and applies to no other entity.
    .filter((key) => (key === "connection_creation_rate") === (typeof entity.ip === "string"))
    .map((key) => {
      const text = texts[key]?.trim() ?? "";
      const value = text ? Number(parseAmount(text, unitOf(key))) : undefined;
      const invalid = value !== undefined && !(Number.isFinite(value) && value > 0);
      return { key, value, invalid, before: quota?.values.find((v) => v.key === key)?.value };
    });

  const changed = fields.filter((f) => f.value !== f.before);
  const body: QuotaChange = {
    entity,
    set: changed.flatMap(({ key, value }) => (value === undefined ? [] : [{ key, value }])),
    remove: changed.filter((f) => f.value === undefined).map((f) => f.key),
  };
  const complete = changed.length > 0 && !fields.some((f) => f.invalid);

  return (
    <ChangeDialog
      title={quota ? `Edit quotas of ${describeEntity(quota.entity)}` : "Add quota"}
      action="Save"
      checkRisks
      onClose={onClose}
      onDone={onDone}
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
            <Field key={part} {...nameFields[part]}>
              <input
                className="input"
                autoComplete="off"
                value={names[part]}
                onChange={(e) => setNames({ ...names, [part]: e.target.value })}
              />
            </Field>
          ))}
        </>
      )}
      {fields.map(({ key, invalid }) => (
        <Field key={key} label={quotaKinds[key].name} hint={quotaKinds[key].hint} error={invalid ? "Enter a positive number." : undefined}>
          <input
            className="input"
            autoComplete="off"
            placeholder="Not set"
            value={texts[key] ?? ""}
            onChange={(e) => setTexts({ ...texts, [key]: e.target.value })}
          />
        </Field>
      ))}
    </ChangeDialog>
  );
}
