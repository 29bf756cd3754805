import { useEffect, useSyncExternalStore } from "react";
import { applyOps, type Op } from "../lib/ops.ts";
import { basePath } from "./base.ts";
import { ApiError, post, seg } from "./client.ts";
import hubUrl from "./hub.ts?sharedworker&url";
import type { FromHub, HubPort, ToHub } from "./port.ts";
import type { Follow, StreamEvent, Subscription, TailEvent, TailQuery } from "./types.ts";

// Live data for this tab. Components subscribe to a view; the server sends a snapshot followed by deltas through
// the shared worker.

export type Connection = "connecting" | "open" | "lost";

/** The current state of a subscription. */
export interface Live<T> {
  data?: T;
  error?: ApiError;
}

interface View {
  subscription: Subscription;
  users: number;
  state: Live<unknown>;
}

const views = new Map<string, View>();
const listeners = new Set<() => void>();
let connection: Connection = "connecting";
let paused = false;
/** The pending animation frame. Updates are batched into one render per frame. */
let frame = 0;

function tell(): void {
  if (frame) return;
  frame = requestAnimationFrame(() => {
    frame = 0;
    for (const f of listeners) f();
  });
}

function subscribeStore(f: () => void): () => void {
  listeners.add(f);
  return () => listeners.delete(f);
}

export const useConnection = (): Connection => useSyncExternalStore(subscribeStore, () => connection);
export const usePaused = (): boolean => useSyncExternalStore(subscribeStore, () => paused);

/** Pauses or resumes live updates. */
export function setPaused(hold: boolean): void {
  paused = hold;
  if (!hold) for (const [name, data] of held) update(name, { data });
  held.clear();
  tell();
}

const held = new Map<string, unknown>();
/** The latest data of each view. It is updated even while paused, because deltas are applied to it. */
const newest = new Map<string, unknown>();

function update(name: string, state: Live<unknown>): void {
  const view = views.get(name);
  if (view) view.state = state;
}

function show(name: string, data: unknown): void {
  newest.set(name, data);
  if (paused && views.get(name)?.state.data !== undefined) held.set(name, data);
  else update(name, { data });
}

function handle(event: StreamEvent): void {
  if (event.tail) return tails.get(event.tail.sub)?.each(event.tail.event);
  if (event.snapshot) {
    show(event.snapshot.sub, event.snapshot.data);
  } else if (event.delta && newest.has(event.delta.sub)) {
    show(event.delta.sub, applyOps(newest.get(event.delta.sub), event.delta.ops as Op[]));
  } else if (event.error) {
    const p = event.error.problem;
    update(event.error.sub, { data: views.get(event.error.sub)?.state.data, error: new ApiError(p.code, p.message, p.hint, p.field) });
  }
  tell();
}

let port: HubPort | undefined;
/** Whether this tab is registered with the hub. */
let here = false;

function say(message: ToHub): void {
  if (here) port?.postMessage(message);
}

function hear({ event, connection: now, login, again }: FromHub): void {
  if (event) handle(event);
  if (login) dispatchEvent(new Event("brolga:login"));
  if (again) enter();
  if (!now) return;
  connection = now;
  if (now === "lost") newest.clear();
  tell();
}

function enter(): void {
  if (document.visibilityState === "hidden") return;
  here = true;
  newest.clear();
  say({ fresh: true, add: [...views.values()].map((v) => v.subscription), follow: [...tails.values()].map((t) => t.follow) });
}

function leave(): void {
  say({ bye: true });
  here = false;
}

/** A tab unsubscribes after being hidden for this long. */
const hiddenMs = 60_000;
/** The interval between heartbeats to the hub. */
const aliveMs = 30_000;

/** Connects to the hub for the lifetime of the tab. */
export function connect(): void {
  const listen = (to: HubPort) => {
    port = to;
    to.onmessage = ({ data }) => hear(data);
    enter();
  };
  const alone = () => void import("./poll.ts").then((m) => listen(m.pollingPort()));
  try {
    const rules = (
      globalThis as { trustedTypes?: { createPolicy: (name: string, rules: object) => { createScriptURL: (url: string) => string } } }
    ).trustedTypes;
    const url = rules ? rules.createPolicy("brolga", { createScriptURL: (u: string) => u }).createScriptURL(hubUrl) : hubUrl;
    const worker = new SharedWorker(url, { name: basePath });
    worker.onerror = alone;
    listen(worker.port as HubPort);
  } catch {
    alone(); // SharedWorker is not supported
  }
  let timer = 0;
  addEventListener(
    "visibilitychange",
    () => {
      clearTimeout(timer);
      if (document.visibilityState === "hidden") timer = window.setTimeout(leave, hiddenMs);
      else if (!here) enter();
    },
    true,
  );
  addEventListener("pagehide", leave);
  addEventListener("pageshow", (e) => e.persisted && enter());
  setInterval(() => say({}), aliveMs);
}

interface Tail {
  follow: Follow;
  each: (event: TailEvent) => void;
}
const tails = new Map<string, Tail>();
let lastTail = 0;

/** Starts a live tail of a topic. The returned functions stop, pause and resume it. */
export function follow(
  cluster: string,
  topic: string,
  query: TailQuery,
  each: (event: TailEvent) => void,
): { end: () => void; hold: (paused: boolean, skip: boolean) => Promise<void> } {
  const name = `tail-${++lastTail}`;
  let id = "";
  const tail: Tail = {
    follow: { name, cluster, topic, query },
    each: (event) => {
      id = event.hello?.id ?? id;
      each(event);
    },
  };
  tails.set(name, tail);
  say({ follow: [tail.follow] });
  return {
    end: () => {
      tails.delete(name);
      say({ remove: [name] });
    },
    hold: async (hold, skip) => {
      if (id) await post(`/tails/${seg(id)}`, { paused: hold, skip });
      else say({ hold: { name, paused: hold, skip } });
    },
  };
}

/** The serialized subscriptions seen so far. The index of each is its name on the server. */
const texts: string[] = [];

function nameOf(text: string): string {
  const at = texts.indexOf(text);
  return String(at >= 0 ? at : texts.push(text) - 1);
}

/** Subscribes to a view while the component is mounted. Pass undefined to skip the subscription. */
export function useLive<T>(what: Omit<Subscription, "name"> | undefined): Live<T> {
  const name = what ? nameOf(JSON.stringify(what)) : "";
  useEffect(() => {
    if (!name) return;
    let view = views.get(name);
    if (!view) {
      view = { subscription: { name, ...(JSON.parse(texts[Number(name)]!) as Omit<Subscription, "name">) }, users: 0, state: {} };
      views.set(name, view);
      say({ add: [view.subscription] });
    }
    view.users++;
    tell();
    return () => {
      if (--view.users > 0) return;
      // Delay unsubscribing, in case the user navigates back immediately.
      setTimeout(() => {
        if (view.users > 0 || views.get(name) !== view) return;
        views.delete(name);
        newest.delete(name);
        held.delete(name);
        say({ remove: [name] });
      }, 500);
    };
  }, [name]);
  return useSyncExternalStore(subscribeStore, () => views.get(name)?.state ?? none) as Live<T>;
}

const none: Live<unknown> = {};
