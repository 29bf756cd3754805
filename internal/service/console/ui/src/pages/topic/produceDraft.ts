import type { Message, NewHeader, NewMessage } from "../../api/types.ts";
import { toBase64 } from "../../lib/bytes.ts";
import { recallJson, remember } from "../../lib/storage.ts";
import { bytesOfPart, emptyPart, noPart, type Part, partOf } from "./part.ts";

/** The form state of a header. */
export interface DraftHeader {
  name: string;
  value: Part;
  /** The index of the header in the original record, if it is unchanged. */
  kept?: number;
}

/** The state of the produce form. */
export interface Draft {
  key: Part;
  value: Part;
  eachLine: boolean;
  headers: DraftHeader[];
  partition: string;
  compression: string;
  copies: string;
  /** The original record, when editing one. */
  from?: { partition: number; offset: string };
}

const empty: Draft = { key: noPart, value: emptyPart, eachLine: false, headers: [], partition: "", compression: "none", copies: "1" };

/** Returns a draft based on a record, or else the last draft for the topic in this tab. */
export function draftOf(cluster: string, topic: string, template?: Message): Draft {
  if (template) {
    return {
      ...empty,
      from: { partition: template.partition, offset: template.offset },
      key: partOf(template.key, false),
      value: partOf(template.value, true),
      headers: template.headers.map((h, kept) => ({ name: h.name, value: partOf(h.value, false), kept })),
      compression: template.compression, // the record may exceed the size limit uncompressed
    };
  }

  return { ...empty, ...(recallJson("draft", cluster, topic) as Partial<Draft> | undefined) };
}

/** Saves a draft for the next use, unless it is an edit of an existing record. */
export function saveDraft(cluster: string, topic: string, draft: Draft): Draft {
  if (!draft.from) remember("draft", cluster, topic, JSON.stringify(draft));
  return draft;
}

/** Returns why a header cannot be sent. A row that is entirely blank is left out instead. */
export function headerProblem({ name, value, kept }: DraftHeader): string | undefined {
  if (kept === undefined && name.trim() === "" && value.text !== "") return "Enter a name for the header that has a value.";
  if (kept === undefined && name !== name.trim()) return `Remove the spaces around the header name "${name}".`;
  return bytesOfPart(value) === undefined ? `The value of header ${name} must be pairs of hex digits.` : undefined;
}

/** Converts a draft to records. Returns undefined if a header or a part is invalid, or a part's schema is not selected yet. */
export function messagesOf(draft: Draft): NewMessage[] | undefined {
  if (draft.headers.some(headerProblem)) return undefined;
  const parts = [draft.key, draft.value, ...draft.headers.map((h) => h.value)];
  if (parts.some((part) => bytesOfPart(part) === undefined)) return undefined;
  if (parts.some((part) => part.schema && !(part.schema.subject || part.schema.id || part.schema.guid))) return undefined;
  if (parts.some((part) => part.example && part.text === "")) return undefined; // it is still loading

  // One encoding applies to the key, the value and the headers, so any edited hex makes all of them base64.
  const plain = !parts.some((part) => part.hex && !part.kept);
  const encode = (part: Part) => {
    const bytes = bytesOfPart(part)!;
    if (bytes === null) return undefined;
    return plain ? new TextDecoder("utf-8", { ignoreBOM: true }).decode(bytes) : toBase64(bytes);
  };

  // The server copies the unchanged parts from the original record, so they are not sent.
  const keep = (["key", "value"] as const).filter((name) => draft[name].kept);
  const header = (h: DraftHeader): NewHeader =>
    h.kept === undefined ? { name: h.name, value: encode(h.value) ?? null } : { name: "", value: null, keep: h.kept };
  const message: NewMessage = {
    partition: draft.partition === "" ? undefined : Number(draft.partition),
    encoding: plain ? undefined : "base64",
    key: draft.key.kept ? undefined : encode(draft.key),
    value: draft.value.kept ? undefined : encode(draft.value),
    headers: draft.headers.filter((h) => h.kept !== undefined || h.name !== "").map(header),
    keySchema: draft.key.schema ?? undefined,
    valueSchema: draft.value.schema ?? undefined,
    from: draft.from,
    keep: draft.from && keep,
  };

  const isTombstone = bytesOfPart(draft.value) === null;
  if (!draft.eachLine || draft.value.kept || draft.value.hex || isTombstone) return [message];
  return draft.value.text
    .split("\n")
    .filter((line) => line !== "")
    .map((text) => ({ ...message, value: encode({ ...draft.value, text, crlf: undefined }) }));
}
