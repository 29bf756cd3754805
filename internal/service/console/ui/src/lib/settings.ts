import { useSyncExternalStore } from "react";
import type { Zone } from "./format.ts";

/** User preferences, stored in the browser. */
export interface Settings {
  theme: "auto" | "light" | "dark";
  zone: Zone;
  showInternal: boolean;
  /** Whether commands are for a shell in a broker's container. */
  inContainer: boolean;
  /** Whether the sidebar also lists the features that the cluster does not use. */
  allPages: boolean;
}

const key = "brolga.settings";
const listeners = new Set<() => void>();
let current: Settings = { theme: "auto", zone: "local", showInternal: false, inContainer: false, allPages: false, ...stored() };

function stored(): Partial<Settings> {
  try {
    return JSON.parse(localStorage.getItem(key) ?? "{}") as Partial<Settings>;
  } catch {
    return {};
  }
}

/** Updates and persists settings. */
export function change(patch: Partial<Settings>): void {
  current = { ...current, ...patch };
  try {
    localStorage.setItem(key, JSON.stringify(current));
  } catch {
    // Storage is unavailable; the settings last until the page is reloaded.
  }
  applyTheme();
  for (const listener of listeners) listener();
}

/** Applies the selected theme to the document. */
export function applyTheme(): void {
  if (current.theme === "auto") delete document.documentElement.dataset.theme;
  else document.documentElement.dataset.theme = current.theme;
}

function subscribe(listener: () => void): () => void {
  listeners.add(listener);
  return () => listeners.delete(listener);
}

export function useSettings(): Settings {
  return useSyncExternalStore(subscribe, () => current);
}
