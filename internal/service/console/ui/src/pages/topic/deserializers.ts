import type { Deserializer, Deserializers } from "../../api/types.ts";
import { recall, remember } from "../../lib/storage.ts";

export type { Deserializers };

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

/** Returns the deserializers from the URL, falling back to those last selected for the topic in this browser. */
export function readDeserializers(cluster: string, topic: string, query?: URLSearchParams): Deserializers {
  const stored = new URLSearchParams(recall("deserializers", cluster, topic));

  const read = (param: string) => {
    const name = query?.get(param) ?? stored.get(param);
    return name && Object.hasOwn(deserializerLabels, name) ? (name as Deserializer) : undefined;
  };
  const text = (param: string) => (query?.get(param) ?? stored.get(param)) || undefined;

  const type = { protoSubject: text("protoSubject"), valueMessage: text("valueMessage") };
  return { keyDeserializer: read("keyDeserializer"), valueDeserializer: read("valueDeserializer"), ...type };
}

export function storeDeserializers(cluster: string, topic: string, deserializers: Deserializers): void {
  const query = new URLSearchParams(Object.entries(deserializers).filter(([, value]) => value));
  remember("deserializers", cluster, topic, query.toString());
}
