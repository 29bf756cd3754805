import type { Payload, RecordSchema } from "../../api/types.ts";
import { asText, fromHex, toHex } from "../../lib/bytes.ts";
import { parseJson, prettyJson } from "../../lib/json.ts";
import { bytesOf } from "../../lib/message.ts";

/** The form state of a key, a value or a header value. */
export interface Part {
  text: string;
  hex: boolean;
  /** Whether empty text means null rather than zero bytes. */
  none: boolean;
  /** Whether lines end with CRLF, which input fields do not preserve. */
  crlf?: boolean;
  /** Whether the part is unchanged from the original record. */
  kept?: boolean;
  /** Set if the data is too large for the form. Implies kept. */
  long?: { size: number; binary: boolean };
  /** The schema that the text, which is JSON, is serialized with. null if the user has turned it off. */
  schema?: RecordSchema | null;
  /** Whether the text is a generated example, which is replaced when another schema is selected. */
  example?: boolean;
}

export const noPart: Part = { text: "", hex: false, none: true };
export const emptyPart: Part = { ...noPart, none: false };

/** The maximum sizes of editable text and binary data. */
export const maxTextBytes = 1 << 20;
export const maxBinaryBytes = 1 << 16;

/** Converts bytes to a part: text if that is lossless, otherwise hex. */
export function partOfBytes(bytes: Uint8Array, lines: boolean): Part {
  const plain = asText(bytes, lines);
  if (plain !== undefined) return { text: plain, hex: false, none: false, kept: true };

  // Text can still be edited if all of its lines end with CRLF, because bytesOfPart restores the carriage returns.
  const unix = lines
    ? asText(
        bytes.filter((b, i) => b !== 13 || bytes[i + 1] !== 10),
        true,
      )
    : undefined;
  if (unix !== undefined && unix.split("\n").length - 1 === bytes.filter((b, i) => b === 13 && bytes[i + 1] === 10).length) {
    return { text: unix, hex: false, none: false, crlf: true, kept: true };
  }

  return { text: toHex(bytes), hex: true, none: false, kept: true };
}

/** Converts a record's payload to a part. */
export function partOf(p: Payload, lines: boolean): Part {
  if (p.null) return { ...noPart, kept: true };

  if (p.schema && p.editable) {
    const json = parseJson(p.editable);
    const schema = p.schema.id || p.schema.guid ? p.schema : undefined; // otherwise the server applies the topic's named type
    return { text: json ? prettyJson(json) : p.editable, hex: false, none: true, kept: true, schema };
  }

  const binary = p.encoding === "base64";
  if (p.truncated || p.size > (binary ? maxBinaryBytes : maxTextBytes))
    return { text: "", hex: false, none: false, kept: true, long: { size: p.size, binary } };
  return partOfBytes(bytesOf(p), lines);
}

/** Returns the bytes to produce, null for a null part, or undefined for invalid hex. */
export function bytesOfPart(p: Part): Uint8Array | null | undefined {
  if (p.text === "") return p.none ? null : new Uint8Array();
  if (p.hex) return fromHex(p.text);
  return new TextEncoder().encode(p.crlf ? p.text.replaceAll("\n", "\r\n") : p.text);
}

/** Switches a part between text and hex. Returns undefined if the conversion would lose data. */
export function toggleHex(p: Part, lines: boolean): Part | undefined {
  const bytes = bytesOfPart(p);
  if (!bytes) return bytes === null ? { ...p, hex: !p.hex } : undefined;

  if (!p.hex) return { ...p, hex: true, crlf: undefined, text: toHex(bytes) };
  const other = partOfBytes(bytes, lines);
  return other.hex ? undefined : { ...other, kept: p.kept };
}

/** Turns on serialization with a subject's latest version. An empty part gets an example. */
export function withSchema(p: Part, subject: string): Part {
  const text = p.hex ? "" : p.text;
  return { text, hex: false, none: true, schema: { subject }, example: text === "" };
}
