import type { Deserializer } from "../../api/types.ts";

/** The deserializers that the server applies to a topic. An absent one means the cluster's default. */
export interface Deserializers {
  keyDeserializer?: Deserializer;
  valueDeserializer?: Deserializer;
}

export const deserializerLabels: Record<Deserializer, string> = {
  auto: "Auto-detect",
  schema: "Schema registry",
  string: "String / JSON",
  short: "Short",
  int: "Integer",
  long: "Long",
  float: "Float",
  double: "Double",
  uuid: "UUID",
  msgpack: "MessagePack",
  cbor: "CBOR",
  hex: "Hex",
};

const storageKey = (cluster: string, topic: string) => `brolga.deserializers.${cluster}/${topic}`;

/** Returns the deserializers from the URL, falling back to those last selected for the topic in this browser. */
export function readDeserializers(cluster: string, topic: string, query?: URLSearchParams): Deserializers {
  let stored = new URLSearchParams();
  try {
    stored = new URLSearchParams(localStorage.getItem(storageKey(cluster, topic)) ?? "");
  } catch {
    // Storage is unavailable; only the URL applies.
  }
  const read = (param: string) => {
    const name = query?.get(param) ?? stored.get(param);
    return name && Object.hasOwn(deserializerLabels, name) ? (name as Deserializer) : undefined;
  };
  return { keyDeserializer: read("keyDeserializer"), valueDeserializer: read("valueDeserializer") };
}

export function storeDeserializers(cluster: string, topic: string, d: Deserializers): void {
  const query = new URLSearchParams({ keyDeserializer: d.keyDeserializer ?? "", valueDeserializer: d.valueDeserializer ?? "" });
  try {
    localStorage.setItem(storageKey(cluster, topic), query.toString());
  } catch {
    // Storage is unavailable; the selection remains in the URL.
  }
}
