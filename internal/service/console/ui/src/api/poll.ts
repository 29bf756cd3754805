// Polling fallback for browsers without SharedWorker. It holds no connection open, so any number of tabs stays
// responsive, at the cost of slower updates.
import { ApiError, get, post, seg } from "./client.ts";
import type { FromHub, HubPort, ToHub } from "./port.ts";
import { stalledAfterMs } from "./sse.ts";
import type { Follow, Looks, Message, MessagePage, StreamEvent, Subscription, TailEvent } from "./types.ts";

const intervalMs = 2000;
/** The maximum number of records that a tail fetches per poll. */
const maxRecords = 500;

interface Tail {
  follow: Follow;
  /** The next offset of each partition. Undefined before the first poll. */
  next?: Map<number, bigint>;
  /** The growth of the end offsets since the first poll. */
  seen: bigint;
  /** The number of records emitted after the first poll. */
  sent: number;
  paused: boolean;
}

/** Returns a HubPort that polls the server from this tab. */
export function pollingPort(): HubPort {
  const subs = new Map<string, Subscription>();
  const tails = new Map<string, Tail>();
  let timer = 0;

  const emit = (data: FromHub) => port.onmessage?.({ data });
  const emitEvent = (event: Omit<StreamEvent, "seq">) => emit({ event: { seq: "0", ...event } });

  const pollViews = async (at: Subscription[]) => {
    if (at.length === 0) return;

    const stallTimer = setTimeout(() => emit({ connection: "stalled" }), stalledAfterMs);
    try {
      const { events } = await post<Looks>("/look", { at });
      emit({ connection: "open" });
      for (const event of events) emit({ event });
    } catch (e) {
      const problem = ApiError.of(e);
      emit({ connection: problem.code === "UNREACHABLE" ? "lost" : "stalled" });
    } finally {
      clearTimeout(stallTimer);
    }
  };

  const poll = async () => {
    await Promise.all([
      pollViews([...subs.values()]),
      ...[...tails.values()].map((t) => pollTail(t, (event) => emitEvent({ tail: { sub: t.follow.name, event } }))),
    ]);
    if (subs.size + tails.size > 0) timer = window.setTimeout(() => void poll(), intervalMs);
  };

  const port: HubPort = {
    onmessage: null,
    postMessage: (m: ToHub) => {
      if (m.register || m.unregister) {
        subs.clear();
        tails.clear();
      }

      for (const name of m.remove ?? []) if (!subs.delete(name)) tails.delete(name);
      for (const s of m.add ?? []) subs.set(s.name, s);
      for (const f of m.follow ?? []) tails.set(f.name, { follow: f, seen: 0n, sent: 0, paused: false });

      const target = m.pause && tails.get(m.pause.name);
      if (target) Object.assign(target, { paused: m.pause!.paused, next: m.pause!.skip ? undefined : target.next });

      // A new subscription does not wait for the next interval.
      if (!m.register && !m.add?.length && !m.follow?.length) return;
      clearTimeout(timer);
      timer = window.setTimeout(() => void poll());
    },
  };
  return port;
}

/** Fetches the newest page of a topic and emits the records that are new since the last poll. */
async function pollTail(t: Tail, emit: (event: TailEvent) => void): Promise<void> {
  if (t.paused) return;

  const { cluster, topic, query } = t.follow;
  try {
    const page = await get<MessagePage>(`/clusters/${seg(cluster)}/topics/${seg(topic)}/messages`, {
      ...query,
      back: undefined,
      position: "newest",
      limit: maxRecords,
    });

    // The first poll emits only the existing records that the query asks for. The page is newest first, and a tail oldest first.
    const previous = t.next;
    const isNew = (m: Message) => !previous || BigInt(m.offset) >= (previous.get(m.partition) ?? 0n);
    const messages = page.messages
      .filter(isNew)
      .slice(0, previous ? maxRecords : query.back)
      .reverse();

    t.next = new Map(page.ranges.map((r) => [r.partition, BigInt(r.end)]));
    const received = previous ? page.ranges.reduce((n, r) => n + BigInt(r.end) - (previous.get(r.partition) ?? BigInt(r.start)), 0n) : 0n;
    t.seen += received;
    if (previous) t.sent += messages.length;

    // With a search, there is no telling how many of the records that were not fetched would have matched.
    const unfiltered = !query.q && !query.filter;
    if (messages.length > 0) emit({ messages });
    emit({
      status: {
        paused: false,
        seen: String(t.seen),
        matched: String(unfiltered ? t.seen : t.sent),
        sent: String(t.sent),
        dropped: unfiltered && t.seen > t.sent ? String(t.seen - BigInt(t.sent)) : "0",
        errors: "0",
        warning: page.progress.warning,
        rate: Number(received) / (intervalMs / 1000),
      },
    });
  } catch (e) {
    const { code, message, hint, field, denied } = ApiError.of(e);
    if (denied) t.paused = true; // a denied request must not be retried
    emit({ error: { code, message, hint, field } });
  }
}
