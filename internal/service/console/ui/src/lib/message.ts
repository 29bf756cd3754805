import type { Message, Payload } from "../api/types.ts";

/** Returns the ID of a record in a URL: partition and offset, such as 3-1024. */
export const messageId = (m: { partition: number; offset: string }) => `${m.partition}-${m.offset}`;

/** Formats a payload as a single line. */
export function oneLine(p: Payload): string {
  if (p.null) return "null";
  if (p.size === 0 && p.text === undefined) return "(empty)";
  if (p.format === "binary") return `(binary, ${p.size} bytes) ${hexOf(p, 16)}`;
  return (p.text ?? p.data).slice(0, 400).replaceAll(/\s+/g, " ");
}

/** Returns the raw bytes of a payload, which may be truncated. */
export function bytesOf(p: Payload): Uint8Array {
  if (p.encoding === "text") return new TextEncoder().encode(p.data);
  return Uint8Array.from(atob(p.data), (c) => c.charCodeAt(0));
}

function hexOf(p: Payload, limit: number): string {
  const all = bytesOf(p);
  return [...all.subarray(0, limit)].map((b) => b.toString(16).padStart(2, "0")).join(" ") + (all.length > limit ? " …" : "");
}

/** The maximum number of 16-byte lines in a hex dump. */
const maxHexLines = 4096;

/** Formats bytes as a hex dump with offsets and printable characters. */
export function hexDump(data: Uint8Array, limit = maxHexLines): string {
  const lines: string[] = [];
  for (let at = 0; at < data.length && lines.length < limit; at += 16) {
    const line = [...data.subarray(at, at + 16)];
    const hex = line
      .map((b) => b.toString(16).padStart(2, "0"))
      .join(" ")
      .padEnd(47);
    const text = line.map((b) => (b >= 32 && b < 127 ? String.fromCharCode(b) : ".")).join("");
    lines.push(`${at.toString(16).padStart(8, "0")}  ${hex}  ${text}`);
  }

  if (data.length > limit * 16) lines.push(`… ${data.length - limit * 16} more bytes`);
  return lines.join("\n");
}

/** The number of newest records that are checked for duplicates. It matches the existing records that LiveTail asks for at the start. */
const overlap = 50;
const dedupKey = (m: Message) => `${messageId(m)}/${m.timestamp}`;

/** A ring buffer of the newest records of a live tail. */
export class Ring {
  private readonly items: (Message | undefined)[];
  /** The index that the next record is written to. */
  private next = 0;
  length = 0;
  /** The number of evicted records. */
  evicted = 0;

  constructor(private readonly size: number) {
    this.items = new Array<Message | undefined>(size);
  }

  push(m: Message): void {
    if (this.length === this.size) this.evicted++;
    else this.length++;
    this.items[this.next] = m;
    this.next = (this.next + 1) % this.size;
  }

  /** Appends records, skipping the duplicates that a restarted tail sends. */
  add(messages: Message[]): void {
    const known = new Set<string>();
    for (let i = 0; i < Math.min(this.length, overlap); i++) known.add(dedupKey(this.newest(i)!));
    for (const m of messages) if (!known.has(dedupKey(m))) this.push(m);
  }

  /** Returns the i-th newest record. */
  newest(i: number): Message | undefined {
    return i < this.length ? this.items[(this.next - 1 - i + 2 * this.size) % this.size] : undefined;
  }
}
