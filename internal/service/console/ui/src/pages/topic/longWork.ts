import { useEffect, useRef, useState } from "react";
import { address, ApiError, post, seg } from "../../api/client.ts";
import { readNdjson } from "../../api/sse.ts";
import type { Done, Problem } from "../../api/types.ts";
import { keepPageOpen } from "../../lib/leaving.ts";
import { dismiss, pin, toast } from "../../lib/toast.ts";

/** One run, which can outlive its dialog. */
interface Run {
  /** The server's ID of the run, or "" until the response has begun. */
  stream: string;
  stopWanted: boolean;
  /** The notification that takes the place of the dialog, once that is gone. */
  notice?: number;
}

/**
 * Runs a copy or a redrive, which name describes, as in "The copy from orders". It goes on if the user opens another page. onEvent gets
 * the progress, and the end of a run that was not stopped.
 */
export function useLongWork<Event extends { error?: Problem; end?: Done }>(name: string, onClose: () => void) {
  const [state, setState] = useState<"idle" | "running" | "stopping">("idle");
  const [error, setError] = useState<ApiError>();
  const current = useRef<Run>(null);

  const fail = (run: Run, problem: ApiError) =>
    run.notice ? toast("bad", `${name}: ${problem.message} ${problem.hint}`) : setError(problem);

  const stop = () => {
    const run = current.current;
    if (!run) return;

    run.stopWanted = true;
    setState("stopping");
    if (!run.stream) return; // the start of the response calls this again
    post(`/streams/${seg(run.stream)}/stop`).catch((e: unknown) => {
      const problem = ApiError.of(e);
      if (problem.code === "NOT_FOUND" || current.current !== run) return; // it has just ended
      fail(run, problem);
      setState("running");
    });
  };

  // stop and name do not change in a way that matters, so the first ones serve.
  useEffect(
    () => () => {
      if (current.current) current.current.notice = pin({ level: "info", text: `${name} is still running.`, onStop: stop });
    },
    [],
  );

  const start = async (path: string, body: unknown, onEvent: (event: Event) => void) => {
    const run: Run = { stream: "", stopWanted: false };
    current.current = run;
    setState("running");
    setError(undefined);

    const onStart = (headers: Headers) => {
      run.stream = headers.get("Brolga-Stream") ?? "";
      if (run.stopWanted) stop();
    };
    const handle = (event: Event) => {
      const { error: problem, end } = event;
      if (problem) return fail(run, new ApiError(problem.code, problem.message, problem.hint));

      if (end && run.stopWanted) pin({ level: "warning", text: [end.message, ...end.warnings].join(" ") });
      else onEvent(event);
      if (!end) return;
      current.current = null;
      if (!run.notice) onClose();
    };

    await keepPageOpen(readNdjson(address(path), body, undefined, handle, onStart)).catch((e: unknown) => {
      fail(run, e instanceof ApiError ? e : new ApiError("UNREACHABLE", "The connection was lost. Some records may have been written."));
    });
    current.current = null;
    if (run.notice) dismiss(run.notice);
    setState("idle");
  };

  return { start, stop, error, running: state !== "idle", stopping: state === "stopping" };
}
