import { useSyncExternalStore } from "react";
import type { Level } from "../parts/Status.tsx";
import { describeFailures, itemsOf, type Outcome } from "./results.ts";

/** A notification about a completed action, with the equivalent command. */
export interface Toast {
  id: number;
  level: Level;
  text: string;
  command?: string;
  /** Ends the work that the notification is about. Such a notification stays until the work has ended. */
  onStop?: () => void;
}

let toasts: Toast[] = [];
let lastId = 0;
const listeners = new Set<() => void>();

function set(next: Toast[]): void {
  toasts = next;
  for (const listener of listeners) listener();
}

/** Shows a notification until it is dismissed, and returns its ID. At most four are shown, apart from those about running work. */
export function pin(content: Omit<Toast, "id">): number {
  const id = ++lastId;
  set([...toasts.filter((t, i) => t.onStop || i >= toasts.length - 3), { id, ...content }]);
  return id;
}

/** Shows a notification. Errors stay until dismissed; others disappear after 10 seconds. */
export function toast(level: Level, text: string, command?: string): void {
  const id = pin({ level, text, command });
  if (level !== "bad") setTimeout(() => dismiss(id), 10_000);
}

/** Reports a completed change. It is green only if nothing has failed and there are no warnings. */
export function announce(result: Outcome, failures = describeFailures(itemsOf(result))): void {
  const level = result.warnings.length > 0 ? "warning" : "good";
  toast(failures ? "bad" : level, [result.message, failures, ...result.warnings].filter(Boolean).join(" "), result.command);
}

export function dismiss(id: number): void {
  set(toasts.filter((t) => t.id !== id));
}

/** Removes the notifications of successful actions. */
export function dismissConfirmations(): void {
  set(toasts.filter((t) => t.level !== "good"));
}

export function useToasts(): Toast[] {
  return useSyncExternalStore(
    (listener) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    () => toasts,
  );
}
