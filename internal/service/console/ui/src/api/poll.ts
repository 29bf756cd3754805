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
  /** The next offset of each partition. Undefined before the first poll, and again after a skip. */
  next?: Map<number, bigint>;
  /** The growth of the end offsets since the first poll, without what the user skipped. */
  seen: bigint;
  /** The number of records emitted, without the existing ones at the start or after a skip. */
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
    postMessage: (message: ToHub) => {
      if (message.register || message.unregister) {
        subs.clear();
        tails.clear();
      }

      for (const name of message.remove ?? []) if (!subs.delete(name)) tails.delete(name);
      for (const s of message.add ?? []) subs.set(s.name, s);
      for (const f of message.follow ?? []) tails.set(f.name, { follow: f, seen: 0n, sent: 0, paused: false });

      const { pause } = message;
      const target = pause && tails.get(pause.name);
      if (target) {
        target.paused = pause.paused;
        if (pause.skip) target.next = undefined;
      }

      // A new subscription does not wait for the next interval.
      if (!message.register && !message.add?.length && !message.follow?.length) return;
      clearTimeout(timer);
      timer = window.setTimeout(() => void poll());
    },
  };
  return port;
}

/** Fetches the newest page of a topic and emits the records that are new since the last poll. */
async function pollTail(tail: Tail, emit: (event: TailEvent) => void): Promise<void> {
  if (tail.paused) return;

  const { cluster, topic, query } = tail.follow;
  try {
    const page = await get<MessagePage>(`/clusters/${seg(cluster)}/topics/${seg(topic)}/messages`, {
      ...query,
      back: undefined,
      position: "newest",
      limit: maxRecords,
    });

    // The first poll emits only the existing records that the query asks for. The page is newest first, and a tail oldest first.
    const previous = tail.next;
    const isNew = (m: Message) => !previous || BigInt(m.offset) >= (previous.get(m.partition) ?? 0n);
    const messages = page.messages
      .filter(isNew)
      .slice(0, previous ? maxRecords : query.back)
      .reverse();

    tail.next = new Map(page.ranges.map((r) => [r.partition, BigInt(r.end)]));
    let received = 0n;
    if (previous) for (const range of page.ranges) received += BigInt(range.end) - (previous.get(range.partition) ?? BigInt(range.start));
    tail.seen += received;
    if (previous) tail.sent += messages.length;

    // With a search, there is no telling how many of the records that were not fetched would have matched.
    const unfiltered = !query.q && !query.filter;
    if (messages.length > 0) emit({ messages });
    emit({
      status: {
        paused: false,
        seen: String(tail.seen),
        matched: String(unfiltered ? tail.seen : tail.sent),
        sent: String(tail.sent),
        dropped: unfiltered && tail.seen > tail.sent ? String(tail.seen - BigInt(tail.sent)) : "0",
        errors: "0",
        warning: page.progress.warning,
        rate: Number(received) / (intervalMs / 1000),
      },
    });
  } catch (e) {
    const { code, message, hint, field, denied } = ApiError.of(e);
    if (denied) tail.paused = true; // a denied request must not be retried
    emit({ error: { code, message, hint, field } });
  }
}
