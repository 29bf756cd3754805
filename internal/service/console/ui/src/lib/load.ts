import { useCallback, useEffect, useEffectEvent, useState } from "react";
import { ApiError } from "../api/client.ts";

/** The state of a request. The previous data is retained during a reload. */
export interface Loaded<T> {
  data?: T;
  error?: ApiError;
  loading: boolean;
  reload: () => void;
}

/**
 * Runs a request on mount, when key changes, on reload, and every intervalMs while the page is visible. Superseded
 * requests are aborted. Polling stops after an authorization error.
 */
export function useLoad<T>(key: string, request: (signal: AbortSignal) => Promise<T>, intervalMs?: number): Loaded<T> {
  const [state, setState] = useState<{ key: string; data?: T; error?: ApiError }>({ key });
  const [generation, setGeneration] = useState(0); // incremented to reload
  const [loading, setLoading] = useState(true);
  const send = useEffectEvent(request); // callers pass a new function on each render, which must not repeat the request

  useEffect(() => {
    const stop = new AbortController();
    setLoading(true);
    send(stop.signal)
      .then(
        (data) => !stop.signal.aborted && setState({ key, data }),
        (e: unknown) =>
          !stop.signal.aborted && setState((old) => ({ key, data: old.key === key ? old.data : undefined, error: ApiError.of(e) })),
      )
      .finally(() => !stop.signal.aborted && setLoading(false));
    return () => stop.abort();
  }, [key, generation]);

  const reload = useCallback(() => setGeneration((n) => n + 1), []);
  // The state still belongs to the previous key until the new request completes.
  const isCurrent = state.key === key;
  const denied = isCurrent && state.error?.denied;

  useEffect(() => {
    if (!intervalMs || denied || loading) return; // a poll must not abort a request that is slower than the interval
    const timer = setInterval(() => document.visibilityState === "visible" && reload(), intervalMs);
    return () => clearInterval(timer);
  }, [intervalMs, denied, loading, reload]);

  return { data: isCurrent ? state.data : undefined, error: isCurrent ? state.error : undefined, loading, reload };
}
