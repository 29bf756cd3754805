import type { PlannedOffset } from "../../api/types.ts";
import { type Parsed, parseSigned } from "../../lib/parse.ts";

/** Parses one topic,partition,offset per line, and ignores blank lines, final commas, and spaces or quotes around a field. */
export function parseOffsetList(text: string): Parsed<PlannedOffset[]> {
  const offsets = new Map<string, PlannedOffset>();
  for (const [i, line] of text.split("\n").entries()) {
    const fields = line.split(",").map((field) => field.trim().replace(/^"(.*)"$/, "$1"));
    while (fields.at(-1) === "") fields.pop();
    if (fields.length === 0) continue;

    const [topic = "", partition = "", offsetText = ""] = fields;
    const offset = parseSigned(offsetText).value;
    if (fields.length !== 3 || !isPartition(partition) || !offset) return { error: `Line ${i + 1} ${fault(line)}.` };

    const name = `${topic}-${partition}`;
    if (offsets.has(name)) return { error: `Line ${i + 1} repeats ${name}.` };
    offsets.set(name, { topic, partition: Number(partition), offset });
  }
  return { value: [...offsets.values()] };
}

/** Says what is wrong with a malformed line. */
function fault(line: string): string {
  if (line.includes(";")) return "has semicolons. Separate the fields with commas";
  if (/topic.*partition/i.test(line)) return "looks like a header row. Remove it";
  return "must be a topic, a partition number and an offset, such as orders,0,42";
}

/** Parses partition numbers that are separated by commas or spaces. */
export function parsePartitionList(text: string): Parsed<number[]> {
  const words = text.split(/\s*,\s*|\s+/);
  const malformed = words.find((word) => !isPartition(word));
  if (malformed === undefined) return { value: words.map(Number) };
  return { error: `${malformed || "An empty entry"} is not a partition number. List them like 0, 1, 2.` };
}

/** Leading zeros are refused, so that 1,000 does not select partitions 1 and 0. */
const isPartition = (word: string) => /^(0|[1-9]\d{0,8})$/.test(word);
