import { useEffect, useRef, useState } from "react";
import { address, ApiError, post, seg } from "../../api/client.ts";
import { readNdjson } from "../../api/sse.ts";
import type { Problem } from "../../api/types.ts";
import { keepPageOpen } from "../../lib/leaving.ts";
import { toast } from "../../lib/toast.ts";

/** Runs a copy or a redrive. It goes on if the user opens another page, and still reports its result after stop. */
export function useLongWork<Event extends { error?: Problem }>() {
  const [state, setState] = useState<"idle" | "running" | "stopping">("idle");
  const [stream, setStream] = useState("");
  const [error, setError] = useState<ApiError>();
  const shown = useRef(true);

  useEffect(() => {
    shown.current = true;
    return () => {
      shown.current = false;
    };
  }, []);

  // The user can click Stop before the server has named the stream.
  useEffect(() => {
    if (state !== "stopping" || !stream) return;
    post(`/streams/${seg(stream)}/stop`).catch((e: unknown) => {
      const problem = ApiError.of(e);
      if (problem.code === "NOT_FOUND") return; // it has just ended
      setError(problem);
      setState((now) => (now === "stopping" ? "running" : now));
    });
  }, [state, stream]);

  const fail = (problem: ApiError) => (shown.current ? setError(problem) : toast("bad", `${problem.message} ${problem.hint}`));

  const run = async (path: string, body: unknown, onEvent: (event: Event) => void) => {
    setState("running");
    setStream("");
    setError(undefined);

    const handle = (event: Event) => {
      if (event.error) fail(new ApiError(event.error.code, event.error.message, event.error.hint));
      else onEvent(event);
    };
    const onStart = (headers: Headers) => setStream(headers.get("Brolga-Stream") ?? "");
    await keepPageOpen(readNdjson(address(path), body, undefined, handle, onStart)).catch((e: unknown) => {
      fail(e instanceof ApiError ? e : new ApiError("UNREACHABLE", "The connection was lost. Some records may have been written."));
    });
    setState("idle");
  };

  return { run, error, running: state !== "idle", stopping: state === "stopping", stop: () => setState("stopping") };
}
