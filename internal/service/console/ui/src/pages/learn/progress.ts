import { useEffect } from "react";
import type { LearnFacts } from "../../api/types.ts";
import { readKey, wasRead } from "../../lib/read.ts";
import type { Names } from "./steps.tsx";

/**
 * Persists completed steps in the browser, because conditions such as zero lag or an offline broker are
 * temporary. Deleting the topic resets the tutorial.
 */
export function useProgress(
  n: Names,
  facts: LearnFacts | undefined,
  steps: { id: string; done: (f: LearnFacts, read: boolean) => boolean }[],
): ReadonlySet<string> {
  const key = `brolga.tour.${n.cluster}/${n.topic}/${n.group}/${n.key}`;
  const completed = facts && !facts.topicExists ? new Set<string>() : read(key);
  if (facts) {
    const seen = facts.topicExists && wasRead(n.cluster, n.topic);
    for (const s of steps) if (s.done(facts, seen)) completed.add(s.id);
  }

  // completed is a new set in every render, so the effect has no dependency list.
  useEffect(() => {
    if (!facts) return;
    try {
      if (!facts.topicExists) localStorage.removeItem(readKey(n.cluster, n.topic));
      localStorage.setItem(key, JSON.stringify([...completed]));
    } catch {
      // Storage is unavailable; only the currently completed steps are shown.
    }
  });

  return completed;
}

function read(key: string): Set<string> {
  try {
    const list: unknown = JSON.parse(localStorage.getItem(key) ?? "[]");
    return new Set(Array.isArray(list) ? list.map(String) : []);
  } catch {
    return new Set();
  }
}
