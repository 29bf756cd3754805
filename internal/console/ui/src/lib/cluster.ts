import { createContext, useContext } from "react";
import { seg } from "../api/client.ts";
import type { Limits } from "../api/types.ts";
import type { Denied } from "./permissions.ts";

/** The cluster that a page is about. */
export interface ClusterContext {
  id: string;
  /** Nothing may be changed in it. */
  readOnly: boolean;
  /** Brokers can be stopped and started from the page. */
  lab: boolean;
  /** Its brokers tell about transactions. */
  transactions: boolean;
  /** There are Kafka Connect clusters beside it. */
  connect: boolean;
  limits: Limits;
  denied: Denied;
}

export const Cluster = createContext<ClusterContext>({
  id: "",
  readOnly: true,
  lab: false,
  transactions: false,
  connect: false,
  limits: { bodyBytes: 0, produceMessages: 0, previewBytes: 0, pageSize: 0, streams: 0, filterBytes: 0 },
  denied: () => undefined,
});

export const useCluster = () => useContext(Cluster);

/** Names that Spring Kafka, share groups and people give to topics of dead letters. */
export const deadLetters = /(^|[-._])(dlq|dlt|dead)/i;

/** Addresses of pages. */
export const to = {
  cluster: (c: string, page = "overview") => `/clusters/${seg(c)}/${page}`,
  topic: (c: string, topic: string, tab = "messages") => `/clusters/${seg(c)}/topics/${seg(topic)}/${tab}`,
  /** Where a topic is opened from a list: why its records failed comes before what they are. */
  topicFirst: (c: string, topic: string) => to.topic(c, topic, deadLetters.test(topic) ? "dead-letters" : "messages"),
  group: (c: string, group: string) => `/clusters/${seg(c)}/groups/${seg(group)}`,
  transaction: (c: string, producer: string) => `/clusters/${seg(c)}/transactions/${seg(producer)}`,
  broker: (c: string, broker: number, tab = "configs") => `/clusters/${seg(c)}/brokers/${broker}/${tab}`,
};

/** The path of the API below a cluster. */
export const api = (c: string, rest: string) => `/clusters/${seg(c)}${rest}`;
