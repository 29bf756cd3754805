import { useEffect, useSyncExternalStore } from "react";
import { applyOps, type Op } from "../lib/ops.ts";
import { basePath } from "./base.ts";
import { ApiError, post, seg } from "./client.ts";
import hubUrl from "./hub.ts?sharedworker&url";
import type { FromHub, HubPort, ToHub } from "./port.ts";
import type { Follow, StreamEvent, Subscription, TailEvent, TailQuery } from "./types.ts";

// Live data for this tab. Components subscribe to a view; the server sends a snapshot followed by deltas through
// the shared worker.

/** A stalled connection is still open, but has missed several heartbeats. */
export type Connection = "connecting" | "open" | "stalled" | "lost";

/** The current state of a subscription. */
export interface Live<T> {
  data?: T;
  error?: ApiError;
}

interface View {
  subscription: Subscription;
  /** The number of mounted components that use the view. */
  users: number;
  state: Live<unknown>;
}

const views = new Map<string, View>();
const listeners = new Set<() => void>();
let connection: Connection = "connecting";
let paused = false;
/** The pending animation frame. Updates are batched into one render per frame. */
let frame = 0;

function notify(): void {
  if (frame) return;
  frame = requestAnimationFrame(() => {
    frame = 0;
    for (const listener of listeners) listener();
  });
}

function subscribeStore(listener: () => void): () => void {
  listeners.add(listener);
  return () => listeners.delete(listener);
}

export const useConnection = (): Connection => useSyncExternalStore(subscribeStore, () => connection);
export const usePaused = (): boolean => useSyncExternalStore(subscribeStore, () => paused);

/** Pauses or resumes live updates. */
export function setPaused(pause: boolean): void {
  paused = pause;
  if (!pause) for (const [name, data] of buffered) update(name, { data });
  buffered.clear();
  notify();
}

/** The data that arrived during a pause, by view. */
const buffered = new Map<string, unknown>();
/** The latest data of each view. It is updated even while paused, because deltas are applied to it. */
const latest = new Map<string, unknown>();

function update(name: string, state: Live<unknown>): void {
  const view = views.get(name);
  if (view) view.state = state;
}

/** Publishes new data. A pause holds it back, unless the view has nothing to show yet. */
function show(name: string, data: unknown): void {
  latest.set(name, data);
  if (paused && views.get(name)?.state.data !== undefined) buffered.set(name, data);
  else update(name, { data });
}

/** Applies an event of the stream. A delta that has no snapshot to apply to is dropped. */
function handle(event: StreamEvent): void {
  if (event.tail) return tails.get(event.tail.sub)?.onEvent(event.tail.event);
  if (event.snapshot) {
    show(event.snapshot.sub, event.snapshot.data);
  } else if (event.delta && latest.has(event.delta.sub)) {
    show(event.delta.sub, applyOps(latest.get(event.delta.sub), event.delta.ops as Op[]));
  } else if (event.error) {
    const problem = event.error.problem;
    const error = new ApiError(problem.code, problem.message, problem.hint, problem.field);
    update(event.error.sub, { data: views.get(event.error.sub)?.state.data, error });
  }
  notify();
}

let port: HubPort | undefined;
/** Whether this tab is registered with the hub. */
let registered = false;

function send(message: ToHub): void {
  if (registered) port?.postMessage(message);
}

function receive({ event, connection: newConnection, login, reregister }: FromHub): void {
  if (event) handle(event);
  if (login) dispatchEvent(new Event("brolga:login"));
  if (reregister) register();

  if (!newConnection) return;
  connection = newConnection;
  if (newConnection === "lost") latest.clear(); // the next stream starts with new snapshots
  notify();
}

/** Sends all subscriptions and tails to the hub. A hidden tab does so when it becomes visible. */
function register(): void {
  if (document.visibilityState === "hidden") return;
  registered = true;
  latest.clear();
  send({ register: true, add: [...views.values()].map((v) => v.subscription), follow: [...tails.values()].map((t) => t.follow) });
}

function unregister(): void {
  send({ unregister: true });
  registered = false;
}

/** A tab unsubscribes after being hidden for this long. */
const hiddenTimeoutMs = 60_000;
/** The interval between heartbeats to the hub. */
const heartbeatMs = 30_000;

interface TrustedTypes {
  createPolicy: (name: string, rules: object) => { createScriptURL: (url: string) => string };
}

/** The CSP requires Trusted Types, so in a browser that has them the URL of a worker must come from a policy. */
function trustedHubUrl(): string {
  const { trustedTypes } = globalThis as { trustedTypes?: TrustedTypes };
  if (!trustedTypes) return hubUrl;
  return trustedTypes.createPolicy("brolga", { createScriptURL: (url: string) => url }).createScriptURL(hubUrl);
}

/** Connects to the hub for the lifetime of the tab. */
export function connect(): void {
  const listen = (to: HubPort) => {
    port = to;
    to.onmessage = ({ data }) => receive(data);
    register();
  };
  const fallBackToPolling = () => void import("./poll.ts").then((m) => listen(m.pollingPort()));

  try {
    const worker = new SharedWorker(trustedHubUrl(), { name: basePath });
    worker.onerror = fallBackToPolling;
    listen(worker.port as HubPort);
  } catch {
    fallBackToPolling(); // SharedWorker is not supported
  }

  let hiddenTimer = 0;
  addEventListener(
    "visibilitychange",
    () => {
      clearTimeout(hiddenTimer);
      if (document.visibilityState === "hidden") hiddenTimer = window.setTimeout(unregister, hiddenTimeoutMs);
      else if (!registered) register();
    },
    true,
  );
  addEventListener("pagehide", unregister);
  addEventListener("pageshow", (e) => e.persisted && register()); // restored from the back/forward cache
  setInterval(() => send({}), heartbeatMs);
}

interface Tail {
  follow: Follow;
  onEvent: (event: TailEvent) => void;
}
const tails = new Map<string, Tail>();
let lastTailId = 0;

/** Starts a live tail of a topic. The returned functions stop, pause and resume it. */
export function follow(
  cluster: string,
  topic: string,
  query: TailQuery,
  onEvent: (event: TailEvent) => void,
): { end: () => void; pause: (paused: boolean, skip: boolean) => Promise<void> } {
  const name = `tail-${++lastTailId}`;
  // The server's ID of the tail. There is none when polling, in which case the port does the pausing.
  let id = "";
  const tail: Tail = {
    follow: { name, cluster, topic, query },
    onEvent: (event) => {
      id = event.hello?.id ?? id;
      onEvent(event);
    },
  };

  tails.set(name, tail);
  send({ follow: [tail.follow] });
  return {
    end: () => {
      tails.delete(name);
      send({ remove: [name] });
    },
    pause: async (pause, skip) => {
      if (id) await post(`/tails/${seg(id)}`, { paused: pause, skip });
      else send({ pause: { name, paused: pause, skip } });
    },
  };
}

/** The names on the server of the subscriptions seen so far, by their serialized form. */
const subscriptionNames = new Map<string, string>();

/** Subscribes to a view while the component is mounted. Pass undefined to skip the subscription. */
export function useLive<T>(subscription: Omit<Subscription, "name"> | undefined): Live<T> {
  // Callers pass a new object on each render, so the effect depends on its JSON.
  const key = subscription ? JSON.stringify(subscription) : "";
  useEffect(() => {
    if (!key) return;
    const name = subscriptionNames.get(key) ?? String(subscriptionNames.size);
    subscriptionNames.set(key, name);

    let view = views.get(name);
    if (!view) {
      view = {
        subscription: { name, ...(JSON.parse(key) as Omit<Subscription, "name">) },
        users: 0,
        state: {},
      };
      views.set(name, view);
      send({ add: [view.subscription] });
    }

    view.users++;
    notify();
    return () => {
      if (--view.users > 0) return;
      // Delay unsubscribing, in case the user navigates back immediately.
      setTimeout(() => {
        if (view.users > 0 || views.get(name) !== view) return;
        views.delete(name);
        latest.delete(name);
        buffered.delete(name);
        send({ remove: [name] });
      }, 500);
    };
  }, [key]);
  return useSyncExternalStore(subscribeStore, () => views.get(subscriptionNames.get(key) ?? "")?.state ?? noState) as Live<T>;
}

/** The result of useLive while there is no view. useSyncExternalStore needs the same object on each call. */
const noState: Live<unknown> = {};
