import type { Message, NewHeader, NewMessage } from "../../api/types.ts";
import { toBase64 } from "../../lib/bytes.ts";
import { bytesOfPart, emptyPart, noPart, type Part, partOf } from "./part.ts";

/** A header in the form. */
export interface DraftHeader {
  name: string;
  value: Part;
  /** The header of the record that is edited, by number, while nobody has touched it. */
  kept?: number;
}

/** What the form for producing holds. */
export interface Draft {
  key: Part;
  value: Part;
  eachLine: boolean;
  headers: DraftHeader[];
  partition: string;
  compression: string;
  copies: string;
  /** The record that is edited. */
  from?: { partition: number; offset: string };
}

const empty: Draft = { key: noPart, value: emptyPart, eachLine: false, headers: [], partition: "", compression: "none", copies: "1" };

const key = (topic: string) => `brolga.draft.${topic}`;

/** The form's contents of the last time in this tab, or those of a message. */
export function draftOf(topic: string, template?: Message): Draft {
  if (template) {
    return {
      ...empty,
      from: { partition: template.partition, offset: template.offset },
      key: partOf(template.key, false),
      value: partOf(template.value, true),
      headers: template.headers.map((h, kept) => ({ name: h.name, value: partOf(h.value, false), kept })),
      compression: template.compression, // a topic may take it only so
    };
  }
  try {
    return { ...empty, ...(JSON.parse(sessionStorage.getItem(key(topic)) ?? "{}") as Partial<Draft>) };
  } catch {
    return empty;
  }
}

/** Keeps the form's contents for the next time; an edited record is another matter. */
export function keepDraft(topic: string, draft: Draft): Draft {
  if (draft.from) return draft;
  try {
    sessionStorage.setItem(key(topic), JSON.stringify(draft));
  } catch {
    // Too big to keep: the form works all the same.
  }
  return draft;
}

/** The messages that the form stands for; undefined while a part of it is no hex. */
export function messagesOf(d: Draft): NewMessage[] | undefined {
  const parts = [d.key, d.value, ...d.headers.map((h) => h.value)];
  if (parts.some((p) => bytesOfPart(p) === undefined)) return undefined;
  const plain = !parts.some((p) => p.hex && !p.kept);
  const word = (p: Part) => {
    const bytes = bytesOfPart(p)!;
    return bytes === null ? undefined : plain ? new TextDecoder("utf-8", { ignoreBOM: true }).decode(bytes) : toBase64(bytes);
  };
  const keep = (["key", "value"] as const).filter((name) => d[name].kept);
  const header = (h: DraftHeader): NewHeader =>
    h.kept === undefined ? { name: h.name, value: word(h.value) ?? null } : { name: "", value: null, keep: h.kept };
  const message: NewMessage = {
    partition: d.partition === "" ? undefined : Number(d.partition),
    encoding: plain ? undefined : "base64",
    key: d.key.kept ? undefined : word(d.key),
    value: d.value.kept ? undefined : word(d.value),
    headers: d.headers.filter((h) => h.kept !== undefined || h.name !== "").map(header),
    from: d.from,
    keep: d.from && keep,
  };
  if (!d.eachLine || d.value.kept || d.value.hex) return [message];
  return d.value.text
    .split("\n")
    .filter((l) => l !== "")
    .map((text) => ({ ...message, value: word({ ...d.value, text, crlf: undefined }) }));
}
