// Bytes as a person writes them: text, or hex where text would not be exact.

/** Two hex digits a byte, with spaces between. */
export function toHex(bytes: Uint8Array): string {
  return Array.from(bytes, (b) => b.toString(16).padStart(2, "0")).join(" ");
}

/** The bytes of hex digits in any grouping; undefined where it is something else. */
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
 * The text of bytes, if a field of the page gives exactly these bytes back:
 * UTF-8 without signs that cannot be seen, and with lines only where there can be
 * some. The field makes every end of a line the same.
 */
export function asText(bytes: Uint8Array, lines: boolean): string | undefined {
  let text: string;
  try {
    text = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    return undefined;
  }
  return (lines ? /[\0-\x08\v-\x1f\x7f\ufeff]/ : /[\0-\x08\n-\x1f\x7f\ufeff]/).test(text) ? undefined : text;
}
