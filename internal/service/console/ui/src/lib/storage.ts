// What the browser remembers about a topic. Each entry belongs to one user and one cluster. Storage can be disabled or full, in which
// case nothing is remembered.

/** A draft lasts as long as the tab. "read" marks a topic that was read from the beginning, which completes a step of the "tour". */
type Kind = "draft" | "deserializers" | "fields" | "read" | "tour";

let owner = "";

/** Selects the user whose entries apply. A change of the user always reloads the page. */
export function setStorageUser(user: string | undefined): void {
  owner = user ? `${encodeURIComponent(user)}@` : "";
}

const storageOf = (kind: Kind) => (kind === "draft" ? sessionStorage : localStorage);
const keyOf = (kind: Kind, cluster: string, name: string) => `brolga.${kind}.${owner}${encodeURIComponent(cluster)}/${name}`;

function attempt<T>(access: () => T): T | undefined {
  try {
    return access();
  } catch {
    return undefined;
  }
}

/** Returns an entry, or "" if there is none. */
export const recall = (kind: Kind, cluster: string, name: string) =>
  attempt(() => storageOf(kind).getItem(keyOf(kind, cluster, name))) ?? "";

export const recallJson = (kind: Kind, cluster: string, name: string): unknown => attempt(() => JSON.parse(recall(kind, cluster, name)));

export function remember(kind: Kind, cluster: string, name: string, text: string): void {
  attempt(() => storageOf(kind).setItem(keyOf(kind, cluster, name), text));
}

/** Removes this tab's drafts, which can contain the data of records. */
export function discardDrafts(): void {
  attempt(() => {
    for (const key of Object.keys(sessionStorage)) if (key.startsWith("brolga.draft.")) sessionStorage.removeItem(key);
  });
}
