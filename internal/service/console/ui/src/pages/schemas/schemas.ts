import { get, seg } from "../../api/client.ts";
import type { Compatibility, RecordSchema, SchemaRegistry, SchemaType, SchemaVersion } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { parseJson, prettyJson } from "../../lib/json.ts";
import { useLoad } from "../../lib/load.ts";
import { readOnlyReason } from "../../lib/permissions.ts";

/** The fields that define a schema. */
export type SchemaText = Pick<SchemaVersion, "type" | "schema" | "references">;

export const typeLabels: Record<SchemaType, string> = { AVRO: "Avro", PROTOBUF: "Protobuf", JSON: "JSON Schema" };

export const levels: Record<Compatibility, string> = {
  BACKWARD: "Consumers with the new schema can read data written with the previous version. Upgrade consumers first.",
  BACKWARD_TRANSITIVE: "Consumers with the new schema can read data written with any earlier version. Upgrade consumers first.",
  FORWARD: "Consumers with the previous version can read data written with the new schema. Upgrade producers first.",
  FORWARD_TRANSITIVE: "Consumers with any earlier version can read data written with the new schema. Upgrade producers first.",
  FULL: "The new schema is backward and forward compatible with the previous version.",
  FULL_TRANSITIVE: "The new schema is backward and forward compatible with all earlier versions.",
  NONE: "Any schema is accepted. Consumers may fail to read records.",
};

/** Returns the API path of a subject. */
export const subjectPath = (cluster: string, subject: string) => api(cluster, `/subjects/${seg(subject)}`);

/** Indents JSON. Other text, such as a Protobuf schema, is returned without its trailing white space. */
export function formatted(text: string): string {
  const json = parseJson(text);
  return json ? prettyJson(json) : text.trimEnd();
}

/** Returns only the fields that define a schema. */
export const textOf = (v: SchemaText): SchemaText => ({ type: v.type, schema: v.schema, references: v.references });

/** Loads a version of a subject. It loads nothing if the subject is empty. */
export function useVersion(subject: string, version: number | undefined) {
  const { id } = useCluster();
  const path = `${subjectPath(id, subject)}/versions/${version ?? "latest"}`;
  return useLoad(path, async (signal) => (subject ? get<SchemaVersion>(path, {}, signal) : undefined));
}

/** Returns why the user cannot change the registry, or undefined. The registry still authorizes every request. */
export function useRestriction(registry: SchemaRegistry | undefined): string | undefined {
  if (useCluster().readOnly) return readOnlyReason;
  return registry?.denied ?? (registry?.mode?.startsWith("READONLY") ? registry.notice : undefined);
}

/** Describes the schema of a record in a few words, such as "orders-value v2 · ID 7". */
export function schemaName(schema: RecordSchema): string {
  if (!schema.id && !schema.guid) return "No schema ID";
  const id = schema.id ? `ID ${schema.id}` : `GUID ${schema.guid}`;
  return schema.subject ? `${schema.subject} v${schema.version} · ${id}` : `Schema ${id}`;
}
