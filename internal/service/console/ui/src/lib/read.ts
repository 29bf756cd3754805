// Tracks whether this browser has read a topic from the beginning, which completes a tutorial step.

export const readKey = (cluster: string, topic: string) => `brolga.read.${cluster}/${topic}`;

export function markRead(cluster: string, topic: string): void {
  try {
    localStorage.setItem(readKey(cluster, topic), "1");
  } catch {
    // Storage is unavailable; the tutorial step remains incomplete.
  }
}

export function wasRead(cluster: string, topic: string): boolean {
  try {
    return localStorage.getItem(readKey(cluster, topic)) !== null;
  } catch {
    return false;
  }
}
