import { ApiError, failure } from "./client.ts";

/** The server sends a heartbeat every 3 s. The connection is considered lost after this long without data. */
const idleTimeoutMs = 40_000;
/** After this long without a response, the displayed data is marked as stale. */
export const stalledAfterMs = 8000;

/**
 * Reads server-sent events with fetch, because EventSource does not expose error responses. Returns when the
 * server ends the stream, and throws if the connection is lost. onLine is called for every line, including heartbeats.
 */
export async function readEvents(url: string, signal: AbortSignal, onItem: (data: string) => void, onLine?: () => void): Promise<void> {
  const timeout = new AbortController();
  const startIdleTimer = () => setTimeout(() => timeout.abort(), idleTimeoutMs);
  let timer = startIdleTimer();

  try {
    const response = await fetch(url, {
      signal: AbortSignal.any([signal, timeout.signal]),
      credentials: "same-origin",
      headers: { Accept: "text/event-stream" },
    });
    if (!response.ok || !response.body) throw await failure(response);
    await readLines(response.body, (line) => {
      clearTimeout(timer);
      timer = startIdleTimer();
      onLine?.();
      if (line.startsWith("data:")) onItem(line.slice(line.startsWith("data: ") ? 6 : 5));
    });
  } finally {
    clearTimeout(timer);
  }
}

/** Sends a POST request and parses the response as newline-delimited JSON. It throws unless the last event is an end or an error. */
export async function readNdjson<T extends { end?: unknown; error?: unknown }>(
  url: string,
  body: unknown,
  signal: AbortSignal | undefined,
  onItem: (event: T) => void,
  onStart?: (headers: Headers) => void,
): Promise<void> {
  const response = await fetch(url, {
    method: "POST",
    signal,
    credentials: "same-origin",
    headers: { "Content-Type": "application/json" },
    body: JSON.stringify(body),
  });
  if (!response.ok || !response.body) throw await failure(response);
  onStart?.(response.headers);

  let last: T | undefined;
  await readLines(response.body, (line) => {
    if (line === "") return;
    last = JSON.parse(line) as T;
    onItem(last);
  });
  if (!last?.end && !last?.error) throw new Error("the response has ended early");
}

/** The maximum length of a line, which bounds memory use. */
const maxLine = 64 << 20;

/** Calls onItem with each line of body, without its line ending. */
async function readLines(body: ReadableStream<Uint8Array>, onItem: (line: string) => void): Promise<void> {
  const reader = body.pipeThrough(new TextDecoderStream() as ReadableWritablePair<string, Uint8Array>).getReader();
  let rest = "";
  for (;;) {
    const { value, done } = await reader.read();
    if (done) break;

    const lines = (rest + value).split("\n");
    rest = lines.pop()!;
    if (rest.length > maxLine) throw new ApiError("INTERNAL", "The server response contains a line that is too long.");
    for (const line of lines) onItem(line.endsWith("\r") ? line.slice(0, -1) : line);
  }
  if (rest !== "") onItem(rest);
}
