import type { Produced, RecordRef } from "../../api/types.ts";

/** Returns whether a record is one of those that a produce request has written. */
export function wrote(result: Pick<Produced, "partitions" | "records">, { partition, offset }: RecordRef): boolean {
  const range = result.partitions.find((r) => r.partition === partition);
  if (!range || BigInt(offset) < BigInt(range.first) || BigInt(offset) > BigInt(range.last)) return false;

  // Another producer may have written between two batches. The result lists only the first 1000 records.
  const contiguous = BigInt(range.last) - BigInt(range.first) + 1n === BigInt(range.count);
  return contiguous || result.records.some((r) => r.partition === partition && r.offset === offset);
}
