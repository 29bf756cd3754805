import { useState } from "react";
import type { ACLPattern, ACLPreset, ACLPresetResult } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { parseId, parseName, parsePrincipal, type Parser, parseTopicPattern, valid } from "../../lib/parse.ts";
import { ChangeDialog, fieldError } from "../../parts/ChangeDialog.tsx";
import { Check, Field } from "../../parts/Field.tsx";
import { PlainTable } from "../../parts/Plain.tsx";
import { inputOf, TextField } from "../../parts/TextField.tsx";
import { resources } from "./resources.ts";

const emptyForm = {
  role: "producer",
  principal: "",
  topics: "",
  group: "",
  transactionalId: "",
  idempotent: false,
  pattern: "LITERAL" as ACLPattern,
  host: "",
};

export type PresetForm = typeof emptyForm;
type TextName = "principal" | "topics" | "group" | "transactionalId" | "host";

/** Adds the ACLs of kafka-acls --producer and --consumer, with a preview. */
export function PresetDialog({ initial, onClose, onDone }: { initial?: Partial<PresetForm>; onClose: () => void; onDone: () => void }) {
  const { id } = useCluster();
  const [form, setForm] = useState({ ...emptyForm, ...initial });
  const update = (patch: Partial<PresetForm>) => setForm({ ...form, ...patch });

  const input = (name: TextName, parse: Parser) => inputOf(form[name], (text) => update({ [name]: text }), parse);
  const topics = form.topics.split(/[\s,]+/).filter(Boolean);
  const inputs = {
    principal: input("principal", parsePrincipal),
    host: input("host", parseName),
    topics: input("topics", () => topics.map(parseTopicPattern).find((topic) => topic.error) ?? {}),
    group: input("group", parseId),
    transactionalId: input("transactionalId", parseId),
  };

  const producer = form.role !== "consumer";
  const consumer = form.role !== "producer";
  const body: ACLPreset = {
    producer,
    consumer,
    principal: inputs.principal.value ?? "",
    host: inputs.host.value ?? "",
    pattern: form.pattern,
    topics,
    ...(consumer ? { group: inputs.group.value } : {}),
    ...(producer ? { transactionalId: inputs.transactionalId.value, idempotent: form.idempotent } : {}),
  };
  const rolesReady = (!consumer || body.group) && (!producer || valid(inputs.transactionalId));
  const ready = body.principal && body.topics.length > 0 && valid(inputs.host, inputs.topics) && rolesReady;

  return (
    <ChangeDialog<ACLPresetResult>
      title="Allow a producer or consumer"
      action="Add ACLs"
      wide
      onClose={onClose}
      onDone={onDone}
      fields={["principal", "topics", "group", "transactionalId", "host"]}
      change={ready ? { method: "POST", path: api(id, "/acls/preset"), body } : undefined}
    >
      {(dryRun) => {
        const textField = (name: TextName, label: string, hint: string) => (
          <TextField label={label} hint={hint} input={inputs[name]} error={fieldError(dryRun, name)} />
        );

        return (
          <>
            <div className="fields">
              {textField("principal", "Principal", "A user name, or * for all users")}
              <Field label="Preset">
                <select className="input" value={form.role} onChange={(e) => update({ role: e.target.value })}>
                  <option value="producer">Producer</option>
                  <option value="consumer">Consumer</option>
                  <option value="both">Producer and consumer</option>
                </select>
              </Field>
              <Field label="Pattern type" hint="Applies to all names below">
                <select className="input" value={form.pattern} onChange={(e) => update({ pattern: e.target.value as ACLPattern })}>
                  <option value="LITERAL">Literal</option>
                  <option value="PREFIXED">Prefixed</option>
                </select>
              </Field>
              {textField("host", "Host", "Leave empty for any host")}
            </div>
            <div className="fields">
              {textField("topics", "Topics", "Separate names with commas")}
              {consumer && textField("group", "Group", "The consumer's group.id")}
              {producer && textField("transactionalId", "Transactional ID", "Only for a producer that uses transactions")}
            </div>
            {producer && (
              <Check
                label="Allow IDEMPOTENT_WRITE on the cluster (needed only before Kafka 2.8)"
                checked={form.idempotent}
                onChange={(idempotent) => update({ idempotent })}
              />
            )}
            {dryRun.result && (
              <>
                <p role="status">{dryRun.result.message}</p>
                <PlainTable
                  label="ACLs of the preset"
                  rows={dryRun.result.acls}
                  columns={[
                    { title: "Resource", value: (row) => resources[row.acl.resource].name },
                    { title: "Name", value: (row) => row.acl.name },
                    { title: "Pattern type", value: (row) => row.acl.pattern },
                    { title: "Allowed operation", value: (row) => row.acl.operation },
                    { title: "Status", value: (row) => (row.exists ? "Exists" : "New") },
                  ]}
                >
                  {({ acl, exists }) => (
                    <tr key={JSON.stringify(acl)}>
                      <td>{resources[acl.resource].name}</td>
                      <td className="wrap">{acl.name}</td>
                      <td>{acl.pattern === "PREFIXED" ? "Prefixed" : "Literal"}</td>
                      <td>{acl.operation}</td>
                      <td>{exists ? <span className="muted">Exists</span> : "New"}</td>
                    </tr>
                  )}
                </PlainTable>
              </>
            )}
          </>
        );
      }}
    </ChangeDialog>
  );
}
