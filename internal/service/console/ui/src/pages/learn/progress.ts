import { useEffect } from "react";
import type { LearnFacts } from "../../api/types.ts";
import { recall, recallJson, remember } from "../../lib/storage.ts";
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
  const key = `${names.topic}/${names.group}/${names.key}`;
  const stored = facts && !facts.topicExists ? [] : recallJson("tour", names.cluster, key);
  const completed = new Set(Array.isArray(stored) ? stored.map(String) : []);
  if (facts) {
    const topicWasRead = facts.topicExists && recall("read", names.cluster, names.topic) !== "";
    for (const s of steps) if (s.done(facts, topicWasRead)) completed.add(s.id);
  }

  // completed is a new set in every render, so the effect has no dependency list.
  useEffect(() => {
    if (!facts) return;
    if (!facts.topicExists) remember("read", names.cluster, names.topic, "");
    remember("tour", names.cluster, key, JSON.stringify([...completed]));
  });

  return completed;
}
