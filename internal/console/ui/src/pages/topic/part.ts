import type { Payload } from "../../api/types.ts";
import { asText, fromHex, toHex } from "../../lib/bytes.ts";
import { bytesOf } from "../../lib/message.ts";

/** Bytes of a record as the form holds them. */
export interface Part {
  text: string;
  hex: boolean;
  /** Empty is Kafka's null, not no bytes; only where text is empty. */
  none: boolean;
  /** Lines end with CR LF, which a field does not keep. */
  crlf?: boolean;
  /** These are the bytes of the record that is edited, and nobody has touched them. */
  kept?: boolean;
  /** They are too long to be in the form; then kept is true. */
  long?: { size: number; binary: boolean };
}

export const noPart: Part = { text: "", hex: false, none: true };
export const emptyPart: Part = { ...noPart, none: false };

/** How much of text and of binary data a field takes. */
export const longestText = 1 << 20;
export const longestBinary = 1 << 16;

/** The bytes of a record in the form: as text where that is exact, else as hex. */
export function partOfBytes(bytes: Uint8Array, lines: boolean): Part {
  const plain = asText(bytes, lines);
  if (plain !== undefined) return { text: plain, hex: false, none: false, kept: true };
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

/** A payload of a record in the form. */
export function partOf(p: Payload, lines: boolean): Part {
  if (p.null) return { ...noPart, kept: true };
  const binary = p.encoding === "base64";
  if (p.truncated || p.size > (binary ? longestBinary : longestText))
    return { text: "", hex: false, none: false, kept: true, long: { size: p.size, binary } };
  return partOfBytes(bytesOf(p), lines);
}

/** What would be written: null, bytes, or undefined where the hex is wrong. */
export function bytesOfPart(p: Part): Uint8Array | null | undefined {
  if (p.text === "") return p.none ? null : new Uint8Array();
  if (p.hex) return fromHex(p.text);
  return new TextEncoder().encode(p.crlf ? p.text.replaceAll("\n", "\r\n") : p.text);
}

/** The same bytes in the other form, where it can show them. */
export function turned(p: Part, lines: boolean): Part | undefined {
  const bytes = bytesOfPart(p);
  if (!bytes) return bytes === null ? { ...p, hex: !p.hex } : undefined;
  if (!p.hex) return { ...p, hex: true, crlf: undefined, text: toHex(bytes) };
  const other = partOfBytes(bytes, lines);
  return other.hex ? undefined : { ...other, kept: p.kept };
}
