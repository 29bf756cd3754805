import { useSyncExternalStore } from "react";
import { address, ApiError, seg } from "../../api/client.ts";
import { readNdjson } from "../../api/sse.ts";
import type { Statistics, StatisticsEvent, StatisticsQuery } from "../../api/types.ts";
import { api } from "../../lib/cluster.ts";

/** A statistics scan of a topic. It continues when the user navigates to another page. */
export interface Job {
  running: boolean;
  result?: Statistics;
  error?: ApiError;
  at: number;
  stop: () => void;
}

/** The maximum number of retained results. */
const maxJobs = 20;
const jobs = new Map<string, Job>();
const listeners = new Set<() => void>();

function set(name: string, job: Job): void {
  jobs.delete(name); // moves the job to the end of the map, so that the least recently updated ones are evicted first
  jobs.set(name, job);
  for (const old of jobs.keys()) if (jobs.size > maxJobs && !jobs.get(old)!.running) jobs.delete(old);
  for (const listener of listeners) listener();
}

const nameOf = (cluster: string, topic: string) => `${cluster}/${topic}`;

export function useJob(cluster: string, topic: string): Job | undefined {
  return useSyncExternalStore(
    (listener) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    () => jobs.get(nameOf(cluster, topic)),
  );
}

/** Starts a scan of a topic, and stops the previous one. */
export async function start(cluster: string, topic: string, query: StatisticsQuery): Promise<void> {
  const name = nameOf(cluster, topic);
  jobs.get(name)?.stop();

  const stop = new AbortController();
  let job: Job = { running: true, at: Date.now(), stop: () => stop.abort() };
  const change = (patch: Partial<Job>) => {
    if (jobs.get(name) !== job) return; // superseded by a newer job
    job = { ...job, ...patch, at: Date.now() };
    set(name, job);
  };

  set(name, job);
  try {
    await readNdjson<StatisticsEvent>(address(api(cluster, `/topics/${seg(topic)}/statistics`)), query, stop.signal, (e) => {
      if (e.error) change({ error: new ApiError(e.error.code, e.error.message, e.error.hint) });
      const result = e.end ?? e.progress;
      if (result) change({ result });
    });
  } catch (e) {
    if (!stop.signal.aborted) change({ error: ApiError.of(e) });
  }
  change({ running: false });
}
