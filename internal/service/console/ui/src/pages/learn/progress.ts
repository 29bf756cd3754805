import { useEffect } from "react";
import type { LearnFacts } from "../../api/types.ts";
import { readKey, wasRead } from "../../lib/read.ts";
import type { Names } from "./steps.tsx";

/**
 * Persists completed steps in the browser, because conditions such as zero lag or an offline broker are
 * temporary. Deleting the topic resets the tutorial.
 */
export function useProgress(
  names: Names,
  facts: LearnFacts | undefined,
  steps: { id: string; done: (f: LearnFacts, read: boolean) => boolean }[],
): ReadonlySet<string> {
  const key = `brolga.tour.${names.cluster}/${names.topic}/${names.group}/${names.key}`;
  const completed = facts && !facts.topicExists ? new Set<string>() : loadCompleted(key);
  if (facts) {
    const topicWasRead = facts.topicExists && wasRead(names.cluster, names.topic);
    for (const s of steps) if (s.done(facts, topicWasRead)) completed.add(s.id);
  }

  // completed is a new set in every render, so the effect has no dependency list.
  useEffect(() => {
    if (!facts) return;
    try {
      if (!facts.topicExists) localStorage.removeItem(readKey(names.cluster, names.topic));
      localStorage.setItem(key, JSON.stringify([...completed]));
    } catch {
      // Storage is unavailable; only the currently completed steps are shown.
    }
  });

  return completed;
}

function loadCompleted(key: string): Set<string> {
  try {
    const list: unknown = JSON.parse(localStorage.getItem(key) ?? "[]");
    return new Set(Array.isArray(list) ? list.map(String) : []);
  } catch {
    return new Set();
  }
}
