/// <reference lib="esnext.disposable" />

/** The path of the brolga executable in this package. */
export const binaryPath: string;

/** The count of a fault that applies until it is removed. */
export const UNLIMITED: -1;

/**
 * Starts a broker with free ports and a temporary directory, and resolves when it is ready. If it cannot start, the error contains
 * its message. The broker also stops, and deletes its data, when this process ends for any reason.
 */
export function startBroker(options?: BrokerOptions): Promise<Broker>;

export interface BrokerOptions {
  /** Broker configuration keys, as in server.properties. */
  config?: Readonly<Record<string, string | number | boolean>>;
  /** The topics to create: names, or by name a number of partitions or settings such as { partitions: 3, "retention.ms": "7d" }. */
  topics?: readonly string[] | Readonly<Record<string, number | Readonly<Record<string, string | number | boolean>>>>;
  /** Whether to run a schema registry. The default is true. A file with schemas always gets one. */
  schemaRegistry?: boolean;
  /** The path or file URL of a file for `brolga apply`, whose resources are created. */
  apply?: string | { readonly href: string };
  /** The number of nodes, whose IDs start at 1. The default is 1. */
  nodes?: number;
  /** The number of replicas of every topic that asks for more. */
  maxReplicationFactor?: number;
  /** How long to wait for the first start. The default is two minutes. */
  timeoutMs?: number;
}

export interface Broker extends AsyncDisposable {
  /** The value for the client setting `bootstrap.servers`. */
  readonly bootstrapServers: string;
  /** The same as a list, for KafkaJS. */
  readonly brokers: string[];
  readonly schemaRegistryUrl?: string;
  readonly httpProxyUrl?: string;
  readonly consoleUrl?: string;
  readonly metricsUrl?: string;
  /** The `host:port` of each listener, by name. Those of several nodes are separated by commas. */
  readonly listeners: Readonly<Record<string, string>>;
  readonly clusterId: string;
  readonly dataDir: string;
  readonly pid: number;
  readonly version: string;
  /** The most recent warnings and errors of the broker. */
  readonly log: string;
  /** Applies a fault to the next matching requests. Rejects if the fault is invalid or not supported. */
  inject(fault: Fault): Promise<InjectedFault>;
  /** Removes all faults. */
  clearFaults(): Promise<void>;
  /** Shuts down the given nodes, or all nodes. They keep their ports and their data. Rejects if a node is unknown or already stopped. */
  stopNodes(...ids: number[]): Promise<void>;
  /** Starts the given nodes, or all nodes, and waits until the cluster is usable. It does not wait while most nodes are stopped. */
  startNodes(...ids: number[]): Promise<void>;
  /** Stops those of the given nodes, or of all nodes, that are running, and then acts as `startNodes`. */
  restartNodes(...ids: number[]): Promise<void>;
  /** Stops the broker and deletes its data. Further calls do nothing. */
  stop(): Promise<void>;
}

/** A fault needs at least one of `error`, `delayMs` and `dropResponse`. A filter that is not set matches everything. */
export interface Fault {
  /** The request's name in the Kafka protocol, such as "Produce", "Fetch" or "OffsetCommit", or "SchemaRegistry". */
  api: string;
  topic?: string;
  partition?: number;
  clientId?: string;
  group?: string;
  /** The number of requests to affect, or UNLIMITED. The default is 1. */
  count?: number;
  /** The Kafka error (a name or a number), or for the schema registry the HTTP status, to return instead of executing the request. */
  error?: string | number;
  /** Holds the request, and those after it on the same connection, before it is handled. */
  delayMs?: number;
  /** Executes the request and then closes the connection instead of responding. */
  dropResponse?: boolean;
}

export interface InjectedFault extends AsyncDisposable {
  /** The number of requests that the fault has matched. */
  hits(): Promise<number>;
  /** The number of requests that the fault will still affect, or UNLIMITED. */
  remaining(): Promise<number>;
  /** Ends the fault and releases the requests that it is delaying. Further calls do nothing. */
  remove(): Promise<void>;
}
