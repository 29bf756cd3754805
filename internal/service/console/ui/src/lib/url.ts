import { useCallback } from "react";
import { useLocation, useSearch } from "wouter";

type Patch = Record<string, string | null | undefined>;

/**
 * Stores page state in the URL query. The setter updates the given parameters and removes those with empty
 * values. It pushes a history entry unless replace is true.
 */
export function useQuery(): [URLSearchParams, (patch: Patch, replace?: boolean, state?: unknown) => void] {
  const search = useSearch();
  const [path, navigate] = useLocation();
  const set = useCallback(
    (patch: Patch, replace = false, state?: unknown) => {
      const query = new URLSearchParams(search);
      for (const [name, value] of Object.entries(patch)) {
        if (value) query.set(name, value);
        else query.delete(name);
      }
      const text = query.toString();
      navigate(text ? `${path}?${text}` : path, { replace, state });
    },
    [search, path, navigate],
  );
  return [new URLSearchParams(search), set];
}

/** Decodes a path segment. The router has already decoded some escapes, so a bare percent sign can remain. */
export function decodeSegment(segment: string): string {
  try {
    return decodeURIComponent(segment);
  } catch {
    return segment;
  }
}
