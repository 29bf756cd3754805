import { createContext, useContext } from "react";
import { seg } from "../api/client.ts";
import type { ACLOperation, Deserializers, Limits } from "../api/types.ts";

/**
 * Returns why an operation on the cluster, or on the current page's topic or group, is unavailable.
 * Returns undefined if it is not known to be denied. The brokers still authorize every request.
 */
export type Denied = (resource: "cluster" | "topic" | "group", operation: ACLOperation) => string | undefined;

/** The currently selected cluster. */
export interface ClusterContext {
  id: string;
  /** Whether changes are disabled. */
  readOnly: boolean;
  /** Whether the console can stop and start the brokers. */
  lab: boolean;
  /** Whether the brokers support ListTransactions. */
  transactions: boolean;
  /** Whether a Kafka Connect cluster is configured. */
  connect: boolean;
  /** Whether a schema registry is configured. */
  schemaRegistry: boolean;
  /** The bootstrap servers inside the brokers' containers, if the commands use other addresses. */
  containerServers?: string;
  /** The host of the webhook that receives the cluster's findings, if there is one. */
  webhook?: string;
  /** The deserializers that apply unless the user selects others. */
  defaults: Deserializers;
  limits: Limits;
  denied: Denied;
}

export const Cluster = createContext<ClusterContext>({
  id: "",
  readOnly: true,
  lab: false,
  transactions: false,
  connect: false,
  schemaRegistry: false,
  defaults: {},
  limits: { bodyBytes: 0, produceMessages: 0, previewBytes: 0, pageSize: 0, streams: 0, filterBytes: 0 },
  denied: () => undefined,
});

export const useCluster = () => useContext(Cluster);

/** Builders for page URLs. */
export const to = {
  cluster: (c: string, page = "overview") => `/clusters/${seg(c)}/${page}`,
  topic: (c: string, topic: string, tab = "messages") => `/clusters/${seg(c)}/topics/${seg(topic)}/${tab}`,
  record: (c: string, topic: string, partition: number, offset: string) =>
    `/clusters/${seg(c)}/topics/${seg(topic)}/messages?from=offset&offset=${offset}&partitions=${partition}`,
  group: (c: string, group: string) => `/clusters/${seg(c)}/groups/${seg(group)}`,
  subject: (c: string, subject: string, version?: number, tab = "schema") =>
    `/clusters/${seg(c)}/schemas/${seg(subject)}/${tab}${version ? `?version=${version}` : ""}`,
  transaction: (c: string, producer: string) => `/clusters/${seg(c)}/transactions/${seg(producer)}`,
  broker: (c: string, broker: number, tab = "health") => `/clusters/${seg(c)}/brokers/${broker}/${tab}`,
};

/** Returns the API path of a cluster resource. */
export const api = (c: string, rest: string) => `/clusters/${seg(c)}${rest}`;
