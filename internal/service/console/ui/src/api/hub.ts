// The shared worker that multiplexes all console tabs over one event stream. Browsers allow only six connections
// per server, so one stream per tab would eventually block all requests. The worker exits with the last tab.
import { address, ApiError, post, seg } from "./client.ts";
import type { FromHub, ToHub } from "./port.ts";
import { readEvents, stalledAfterMs } from "./sse.ts";
import type { Follow, StreamEvent, Subscribe, Subscription } from "./types.ts";

interface Tab {
  /** 0 until the tab registers. Each registration gets a new ID, so that late events of the previous one are not delivered. */
  id: number;
  port: MessagePort;
  subs: Map<string, Subscription>;
  tails: Map<string, Follow>;
  lastSeen: number;
}

const tabs = new Map<number, Tab>();
let lastTabId = 0;
/** The server's ID of the stream, or "" while there is none. */
let streamId = "";
let connection: FromHub["connection"];
/** Aborts the current stream, after which run() reconnects. */
let streamAbort = new AbortController();
/** Resumes run() if it is waiting for a tab. */
let wake = () => {};

const send = (tab: Tab, message: FromHub) => tab.port.postMessage(message);
const broadcast = (message: FromHub) => {
  for (const tab of tabs.values()) send(tab, message);
};
addEventListener("brolga:login", () => broadcast({ login: true }));

/** Prefixes subscription names with the tab's ID to make them unique within the stream. */
function qualify<T extends { name: string }>(tab: Tab, list: Iterable<T>): T[] {
  return [...list].map((s) => ({ ...s, name: `${tab.id}/${s.name}` }));
}

/** Changes the subscriptions of the stream. Without a stream the change is dropped, because onEvent sends them all when one opens. */
async function updateSubscriptions(change: Subscribe): Promise<void> {
  if (!streamId) return wake();

  try {
    await post(`/stream/${seg(streamId)}`, change);
  } catch (e) {
    const { code, message, hint, field } = ApiError.of(e);
    if (code === "NOT_FOUND" || code === "UNREACHABLE") return streamAbort.abort(); // reconnecting resends all subscriptions
    for (const s of change.add ?? []) route({ seq: "0", error: { sub: s.name, problem: { code, message, hint, field } } });
  }
}

/** Forwards an event to the tab that subscribed to it. */
function route(event: StreamEvent): void {
  const part = event.snapshot ?? event.delta ?? event.tail ?? event.error;
  if (!part) return;
  const slash = part.sub.indexOf("/");
  const tab = tabs.get(Number(part.sub.slice(0, slash)));
  part.sub = part.sub.slice(slash + 1);
  if (tab) send(tab, { event });
}

function onEvent(event: StreamEvent): void {
  if (!event.hello) return route(event);

  streamId = event.hello.id;
  connection = "open";
  broadcast({ connection });
  // A new stream has no subscriptions yet.
  const all = [...tabs.values()];
  void updateSubscriptions({
    add: all.flatMap((t) => qualify(t, t.subs.values())),
    follow: all.flatMap((t) => qualify(t, t.tails.values())),
  });
}

let stallTimer: ReturnType<typeof setTimeout> | undefined;

/** Restarts the timer that reports a frozen or unreachable server, long before the stream times out. */
function onLine(): void {
  if (connection === "stalled") {
    connection = "open";
    broadcast({ connection });
  }

  clearTimeout(stallTimer);
  stallTimer = setTimeout(() => {
    connection = "stalled";
    broadcast({ connection });
  }, stalledAfterMs);
}

/** Keeps the stream open while any tab is connected, reconnecting with exponential backoff. */
async function run(): Promise<void> {
  for (let backoffMs = 250; ; backoffMs = Math.min(backoffMs * 2, 5000)) {
    if (tabs.size === 0) {
      await new Promise<void>((done) => {
        wake = done;
      });
    }

    const startedAt = performance.now();
    streamAbort = new AbortController();
    try {
      await readEvents(address("/stream"), streamAbort.signal, (data) => onEvent(JSON.parse(data) as StreamEvent), onLine);
    } catch {
      // Retry after any error. The tabs show that the connection is lost.
    }

    clearTimeout(stallTimer);
    streamId = "";
    connection = "lost";
    broadcast({ connection });
    // A stream that lasted for a while resets the backoff. The loop doubles this value to the initial one.
    if (performance.now() - startedAt > 10_000) backoffMs = 125;
    await new Promise((resolve) => setTimeout(resolve, backoffMs));
  }
}

function removeTab(tab: Tab): void {
  if (!tabs.delete(tab.id)) return;
  if (tabs.size === 0) return streamAbort.abort(); // closing the stream ends its subscriptions
  void updateSubscriptions({ remove: qualify(tab, [...tab.subs.values(), ...tab.tails.values()]).map((s) => s.name) });
}

function onMessage(tab: Tab, message: ToHub): void {
  tab.lastSeen = performance.now();
  if (message.unregister) return removeTab(tab);

  if (message.register) {
    removeTab(tab); // a tab that registers again replaces its subscriptions
    Object.assign(tab, { id: ++lastTabId, subs: new Map(), tails: new Map() });
    tabs.set(tab.id, tab);
    if (connection) send(tab, { connection });
    wake();
  } else if (!tabs.has(tab.id)) {
    return send(tab, { reregister: true });
  }

  for (const name of message.remove ?? []) if (!tab.subs.delete(name)) tab.tails.delete(name);
  for (const s of message.add ?? []) tab.subs.set(s.name, s);
  for (const f of message.follow ?? []) tab.tails.set(f.name, f);
  if (!message.add?.length && !message.follow?.length && !message.remove?.length) return;

  void updateSubscriptions({
    add: qualify(tab, message.add ?? []),
    follow: qualify(tab, message.follow ?? []),
    remove: message.remove?.map((name) => `${tab.id}/${name}`),
  });
}

/** Tabs send a heartbeat every 30 s, or every 60 s in the background. A tab that is silent for this long is removed. */
const tabTimeoutMs = 150_000;
setInterval(() => {
  for (const tab of tabs.values()) if (performance.now() - tab.lastSeen > tabTimeoutMs) removeTab(tab);
}, 30_000);

(self as unknown as { onconnect: (e: MessageEvent) => void }).onconnect = (e) => {
  const port = e.ports[0]!;
  const tab: Tab = { id: 0, port, subs: new Map(), tails: new Map(), lastSeen: performance.now() };
  port.onmessage = (message: MessageEvent<ToHub>) => onMessage(tab, message.data);
};
void run();
