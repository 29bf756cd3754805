import type { QuotaEntity, QuotaKey } from "../../api/types.ts";
import { bytes } from "../../lib/format.ts";
import type { Parser } from "../../lib/parse.ts";
import { parseAmount, parseDecimal } from "../../lib/units.ts";

/** The name of each quota, and a hint for its input. */
export const quotaKinds: Record<QuotaKey, { name: string; hint: string }> = {
  producer_byte_rate: { name: "Produce rate", hint: "Bytes per second on each broker, such as 10 MiB" },
  consumer_byte_rate: { name: "Fetch rate", hint: "Bytes per second on each broker, such as 10 MiB" },
  request_percentage: { name: "Request time", hint: "Percent of one CPU on each broker" },
  controller_mutation_rate: { name: "Mutation rate", hint: "Partitions created or deleted per second" },
  connection_creation_rate: { name: "Connection rate", hint: "New connections per second on each broker" },
};

export const quotaKeys = Object.keys(quotaKinds) as QuotaKey[];

export const isByteRate = (key: QuotaKey) => key.endsWith("_byte_rate");

/** Formats a quota or a measured rate with its unit. */
export function formatQuota(key: QuotaKey, value: number): string {
  if (value === Number.MAX_VALUE) return "unlimited";
  if (isByteRate(key)) return `${bytes(Math.round(value))}/s`;

  const number = value >= 100 ? Math.round(value) : Number(value.toPrecision(3));
  return key === "request_percentage" ? `${number}%` : `${number}/s`;
}

/** Returns the parser of a quota's values. */
export function quotaValue(key: QuotaKey): Parser<number> {
  return (text) => {
    if (text === "unlimited") return { value: Number.MAX_VALUE };
    const amount = text.replace(key === "request_percentage" ? / ?%$/ : / ?\/s$/i, "");
    const value = parseDecimal(parseAmount(amount, isByteRate(key) ? "bytes" : undefined));
    if (!value || !Number.isFinite(value)) return { error: `Enter a positive number. ${quotaKinds[key].hint}.` };
    return { value, meaning: formatQuota(key, value) };
  };
}

/** The components of an entity, with their names. */
export const entityParts = [
  ["user", "user"],
  ["clientId", "client ID"],
  ["ip", "IP"],
] as const;

/** Returns the entity that a link from a finding names, such as `client-id=&user=alice`. It has no components if there is none. */
export function entityOfQuery(query: URLSearchParams): QuotaEntity {
  return { user: query.get("user") ?? undefined, clientId: query.get("client-id") ?? undefined, ip: query.get("ip") ?? undefined };
}

/** Describes an entity. blank is the word for an empty name. */
export function describeEntity(entity: QuotaEntity, blank = "default"): string {
  return entityParts
    .flatMap(([part, noun]) => {
      const name = entity[part];
      if (typeof name !== "string") return [];
      return [name ? `${noun} ${name}` : `${blank} ${noun}`];
    })
    .join(", ");
}
