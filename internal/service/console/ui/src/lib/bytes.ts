// Conversions between bytes and their editable forms: text, hex and base64.

/** Formats bytes as space-separated hex pairs. */
export function toHex(bytes: Uint8Array): string {
  return Array.from(bytes, (b) => b.toString(16).padStart(2, "0")).join(" ");
}

/** Parses hex digits, ignoring whitespace. Returns undefined for invalid input. */
export function fromHex(text: string): Uint8Array | undefined {
  const digits = text.replaceAll(/\s+/g, "");
  if (digits.length % 2 !== 0 || /[^0-9a-fA-F]/.test(digits)) return undefined;

  const bytes = new Uint8Array(digits.length / 2);
  for (let i = 0; i < bytes.length; i++) bytes[i] = parseInt(digits.slice(2 * i, 2 * i + 2), 16);
  return bytes;
}

export function toBase64(bytes: Uint8Array): string {
  const chunk = 0x8000; // more arguments than this overflow the stack
  let text = "";
  for (let at = 0; at < bytes.length; at += chunk) text += String.fromCharCode(...bytes.subarray(at, at + chunk));
  return btoa(text);
}

/**
 * Decodes bytes as UTF-8 if an input field would preserve them exactly. Returns undefined for control
 * characters, for carriage returns (which fields normalize), and for newlines unless lines is true.
 */
export function asText(bytes: Uint8Array, lines: boolean): string | undefined {
  let text: string;
  try {
    text = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    return undefined;
  }

  const unsafe = lines ? /[\0-\x08\v-\x1f\x7f\ufeff]/ : /[\0-\x08\n-\x1f\x7f\ufeff]/;
  return unsafe.test(text) ? undefined : text;
}
