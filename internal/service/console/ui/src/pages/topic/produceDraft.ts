import type { Message, NewHeader, NewMessage } from "../../api/types.ts";
import { toBase64 } from "../../lib/bytes.ts";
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

const key = (topic: string) => `brolga.draft.${topic}`;

/** Returns a draft based on a record, or else the last draft for the topic in this tab. */
export function draftOf(topic: string, template?: Message): Draft {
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

  try {
    return { ...empty, ...(JSON.parse(sessionStorage.getItem(key(topic)) ?? "{}") as Partial<Draft>) };
  } catch {
    return empty;
  }
}

/** Saves a draft for the next use, unless it is an edit of an existing record. */
export function saveDraft(topic: string, draft: Draft): Draft {
  if (draft.from) return draft;
  try {
    sessionStorage.setItem(key(topic), JSON.stringify(draft));
  } catch {
    // The draft exceeds the storage quota and is not saved.
  }
  return draft;
}

/** Converts a draft to records. Returns undefined if a part contains invalid hex or its schema is not selected yet. */
export function messagesOf(d: Draft): NewMessage[] | undefined {
  const parts = [d.key, d.value, ...d.headers.map((h) => h.value)];
  if (parts.some((p) => bytesOfPart(p) === undefined)) return undefined;
  if (parts.some((p) => p.schema && !(p.schema.subject || p.schema.id || p.schema.guid))) return undefined;
  if (parts.some((p) => p.example && p.text === "")) return undefined; // it is still loading

  // One encoding applies to the key, the value and the headers, so any edited hex makes all of them base64.
  const plain = !parts.some((p) => p.hex && !p.kept);
  const encode = (p: Part) => {
    const bytes = bytesOfPart(p)!;
    return bytes === null ? undefined : plain ? new TextDecoder("utf-8", { ignoreBOM: true }).decode(bytes) : toBase64(bytes);
  };

  // The server copies the unchanged parts from the original record, so they are not sent.
  const keep = (["key", "value"] as const).filter((name) => d[name].kept);
  const header = (h: DraftHeader): NewHeader =>
    h.kept === undefined ? { name: h.name, value: encode(h.value) ?? null } : { name: "", value: null, keep: h.kept };
  const message: NewMessage = {
    partition: d.partition === "" ? undefined : Number(d.partition),
    encoding: plain ? undefined : "base64",
    key: d.key.kept ? undefined : encode(d.key),
    value: d.value.kept ? undefined : encode(d.value),
    headers: d.headers.filter((h) => h.kept !== undefined || h.name !== "").map(header),
    keySchema: d.key.schema ?? undefined,
    valueSchema: d.value.schema ?? undefined,
    from: d.from,
    keep: d.from && keep,
  };

  if (!d.eachLine || d.value.kept || d.value.hex) return [message];
  return d.value.text
    .split("\n")
    .filter((l) => l !== "")
    .map((text) => ({ ...message, value: encode({ ...d.value, text, crlf: undefined }) }));
}
