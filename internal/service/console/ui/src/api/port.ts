import type { Follow, StreamEvent, Subscription } from "./types.ts";

/** A message from a tab to the hub. Subscription names are scoped to the tab. */
export interface ToHub {
  /** Registers the tab and replaces all of its subscriptions with those in this message. */
  register?: boolean;
  add?: Subscription[];
  follow?: Follow[];
  remove?: string[];
  /** Pauses or resumes a tail in polling mode. */
  pause?: { name: string; paused: boolean; skip: boolean };
  /** The tab was closed or has been hidden for too long. */
  unregister?: boolean;
}

/** A message from the hub to a tab. */
export interface FromHub {
  event?: StreamEvent;
  connection?: "open" | "stalled" | "lost";
  /** The server requires authentication. */
  login?: boolean;
  /** The hub has removed the tab, which must register again. */
  reregister?: boolean;
}

/** The subset of MessagePort that tabs use. */
export interface HubPort {
  postMessage: (message: ToHub) => void;
  onmessage: ((e: { data: FromHub }) => void) | null;
}
