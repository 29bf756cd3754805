/**
 * Encodes a name as a segment of a page's or the API's path. Browsers resolve the segments . and .. even if they are escaped, so these
 * get a comma, which is escaped in any other name.
 */
export const seg = (name: string) => (/^\.\.?$/.test(name) ? `,${name}` : encodeURIComponent(name));

/** Reverses seg. A segment that was typed with a stray percent sign is taken literally. */
export function decodeSegment(segment: string): string {
  try {
    return /^,\.\.?$/.test(segment) ? segment.slice(1) : decodeURIComponent(segment);
  } catch {
    return segment;
  }
}
