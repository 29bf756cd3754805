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

const carriageReturn = 13;
const lineFeed = 10;

/** Converts bytes to a part: text if that is lossless, otherwise hex. */
export function partOfBytes(bytes: Uint8Array, lines: boolean): Part {
  const plain = asText(bytes, lines);
  if (plain !== undefined) return { text: plain, hex: false, none: false, kept: true };

  // Text can still be edited if all of its lines end with CRLF, because bytesOfPart restores the carriage returns.
  if (lines) {
    const withoutCr = bytes.filter((b, i) => b !== carriageReturn || bytes[i + 1] !== lineFeed);
    const text = asText(withoutCr, true);
    const crlfCount = bytes.length - withoutCr.length;
    if (text !== undefined && text.split("\n").length - 1 === crlfCount) return { text, hex: false, none: false, crlf: true, kept: true };
  }

  return { text: toHex(bytes), hex: true, none: false, kept: true };
}

/** Converts a record's payload to a part. */
export function partOf(payload: Payload, lines: boolean): Part {
  if (payload.null) return { ...noPart, kept: true };

  if (payload.schema && payload.editable) {
    const json = parseJson(payload.editable);
    // Without a schema ID, the server applies the Protobuf type that the request names, or else the topic's.
    const schema = payload.schema.id || payload.schema.guid ? payload.schema : undefined;
    return { text: json ? prettyJson(json) : payload.editable, hex: false, none: true, kept: true, schema };
  }

  const binary = payload.encoding === "base64";
  if (payload.truncated || payload.size > (binary ? maxBinaryBytes : maxTextBytes))
    return { text: "", hex: false, none: false, kept: true, long: { size: payload.size, binary } };
  return partOfBytes(bytesOf(payload), lines);
}

/** Returns the bytes to produce, null for a null part, or undefined for invalid hex. */
export function bytesOfPart(part: Part): Uint8Array | null | undefined {
  if (part.text === "") return part.none ? null : new Uint8Array();
  if (part.hex) return fromHex(part.text);
  return new TextEncoder().encode(part.crlf ? part.text.replaceAll("\n", "\r\n") : part.text);
}

/** Switches a part between text and hex. Returns undefined if the conversion would lose data. */
export function toggleHex(part: Part, lines: boolean): Part | undefined {
  const bytes = bytesOfPart(part);
  if (!bytes) return bytes === null ? { ...part, hex: !part.hex } : undefined;

  if (!part.hex) return { ...part, hex: true, crlf: undefined, text: toHex(bytes) };
  const other = partOfBytes(bytes, lines);
  return other.hex ? undefined : { ...other, kept: part.kept };
}

/** Turns on serialization with a subject's latest version. An empty part gets an example. */
export function withSchema(part: Part, subject: string): Part {
  const text = part.hex ? "" : part.text;
  return { text, hex: false, none: true, schema: { subject }, example: text === "" };
}
