// Polling fallback for browsers without SharedWorker. It holds no connection open, so any number of tabs stays
// responsive, at the cost of slower updates.
import { ApiError, get, post, seg } from "./client.ts";
import type { FromHub, HubPort, ToHub } from "./port.ts";
import type { Follow, Looks, Message, MessagePage, StreamEvent, Subscription, TailEvent } from "./types.ts";

const everyMs = 2000;
/** The maximum number of records that a tail fetches per poll. */
const most = 500;

interface Tail {
  follow: Follow;
  /** The next offset of each partition. Undefined before the first poll. */
  next?: Map<number, bigint>;
  seen: bigint;
  sent: number;
  paused: boolean;
}

/** Returns a HubPort that polls the server from this tab. */
export function pollingPort(): HubPort {
  const subs = new Map<string, Subscription>();
  const tails = new Map<string, Tail>();
  let timer = 0;
  const tell = (data: FromHub) => port.onmessage?.({ data });
  const say = (event: Omit<StreamEvent, "seq">) => tell({ event: { seq: "0", ...event } });

  const look = async (at: Subscription[]) => {
    if (at.length === 0) return;
    try {
      const { events } = await post<Looks>("/look", { at });
      tell({ connection: "open" });
      for (const event of events) tell({ event });
    } catch (e) {
      const problem = ApiError.of(e);
      if (problem.code === "UNREACHABLE") tell({ connection: "lost" });
    }
  };
  const round = async () => {
    await Promise.all([
      look([...subs.values()]),
      ...[...tails.values()].map((t) => lookAtTail(t, (event) => say({ tail: { sub: t.follow.name, event } }))),
    ]);
    if (subs.size + tails.size > 0) timer = window.setTimeout(() => void round(), everyMs);
  };
  const port: HubPort = {
    onmessage: null,
    postMessage: (m: ToHub) => {
      if (m.fresh || m.bye) {
        subs.clear();
        tails.clear();
      }
      for (const name of m.remove ?? []) if (!subs.delete(name)) tails.delete(name);
      for (const s of m.add ?? []) subs.set(s.name, s);
      for (const f of m.follow ?? []) tails.set(f.name, { follow: f, seen: 0n, sent: 0, paused: false });
      const held = m.hold && tails.get(m.hold.name);
      if (held) Object.assign(held, { paused: m.hold!.paused, next: m.hold!.skip ? undefined : held.next });
      if (!m.fresh && !m.add?.length && !m.follow?.length) return;
      clearTimeout(timer);
      timer = window.setTimeout(() => void round());
    },
  };
  return port;
}

/** Fetches the newest page of a topic and emits the records that are new since the last poll. */
async function lookAtTail(t: Tail, tell: (event: TailEvent) => void): Promise<void> {
  if (t.paused) return;
  const { cluster, topic, query } = t.follow;
  try {
    const page = await get<MessagePage>(`/clusters/${seg(cluster)}/topics/${seg(topic)}/messages`, {
      ...query,
      back: undefined,
      position: "newest",
      limit: most,
    });
    const before = t.next;
    const fresh = (m: Message) => !before || BigInt(m.offset) >= (before.get(m.partition) ?? 0n);
    const messages = page.messages
      .filter(fresh)
      .slice(0, before ? most : query.back)
      .reverse();
    t.next = new Map(page.ranges.map((r) => [r.partition, BigInt(r.end)]));
    const came = before ? page.ranges.reduce((n, r) => n + BigInt(r.end) - (before.get(r.partition) ?? BigInt(r.start)), 0n) : 0n;
    t.seen += came;
    if (before) t.sent += messages.length;
    const plain = !query.q && !query.filter;
    if (messages.length > 0) tell({ messages });
    tell({
      status: {
        paused: false,
        seen: String(t.seen),
        matched: String(plain ? t.seen : t.sent),
        sent: String(t.sent),
        dropped: plain && t.seen > t.sent ? String(t.seen - BigInt(t.sent)) : "0",
        errors: "0",
        warning: page.progress.warning,
        rate: Number(came) / (everyMs / 1000),
      },
    });
  } catch (e) {
    const { code, message, hint, field, denied } = ApiError.of(e);
    if (denied) t.paused = true;
    tell({ error: { code, message, hint, field } });
  }
}
