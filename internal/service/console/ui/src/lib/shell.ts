/** Quotes an argument for a POSIX shell, in the same way as wording.ShellQuote, which has the reasons. */
export function quoted(word: string): string {
  if (/^[\w.:,@%+=/-]+$/.test(word)) return word;
  if (!/[\p{Cc}\p{Bidi_Control}]/u.test(word)) return `'${word.replaceAll("'", "'\\''")}'`;

  const bytes = new TextEncoder().encode(word.replaceAll("\0", "\\x00"));
  const characters = Array.from(bytes, (byte) => {
    const character = String.fromCharCode(byte);
    return /[^ -~]|['\\]/.test(character) ? `\\${byte.toString(8).padStart(3, "0")}` : character;
  });
  return `$'${characters.join("")}'`;
}
