import type { Reset } from "../../api/types.ts";

/** Parses one topic,partition,offset per line, and skips blank lines. If a line is malformed, it returns an error and no offsets. */
export function parseOffsetList(text: string): { offsets: NonNullable<Reset["offsets"]>; error?: string } {
  const offsets = [];
  for (const [i, line] of text.split("\n").entries()) {
    if (line.trim() === "") continue;

    const fields = line.split(",").map((field) => field.trim());
    const [topic = "", partition = "", offset = ""] = fields;
    const valid = fields.length === 3 && /^\d+$/.test(partition) && /^-?\d+$/.test(offset);
    if (!valid) return { offsets: [], error: `Line ${i + 1} must be a topic, a partition number and an offset, such as orders,0,42.` };
    offsets.push({ topic, partition: Number(partition), offset });
  }
  return { offsets };
}

/** Parses partition numbers that are separated by commas or spaces. If one is malformed, it returns an error and no partitions. */
export function parsePartitionList(text: string): { partitions: number[]; error?: string } {
  const words = text.split(/[\s,]+/).filter(Boolean);
  const malformed = words.find((word) => !/^\d+$/.test(word));
  if (malformed) return { partitions: [], error: `${malformed} is not a partition number. List them like 0, 1, 2.` };
  return { partitions: words.map(Number) };
}
