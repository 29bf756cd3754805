import { useCallback } from "react";
import { useLocation, useSearch } from "wouter";
import { useBrowserLocation, useSearch as useBrowserSearch } from "wouter/use-browser-location";

export { decodeSegment } from "./segment.ts";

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
      navigate(path + (text ? `?${text}` : ""), { replace, state });
    },
    [search, path, navigate],
  );
  return [new URLSearchParams(search), set];
}

// The router applies decodeURI to what these hooks return, after which a%2Fb could not be told from a/b. Escaping the percent signs once
// more makes it report the path and the query as they are in the URL.
const escapePercent = (text: string) => text.replaceAll("%", "%25");
export const useRawSearch = () => escapePercent(useBrowserSearch());
export const useRawLocation: typeof useBrowserLocation = () => {
  const [path, navigate] = useBrowserLocation();
  return [escapePercent(path), navigate];
};

/** Removes the trailing and repeated slashes from the part of a path that follows the console's base path. */
export const tidyPath = (path: string, base: string) => `${base}/${path.slice(base.length).split("/").filter(Boolean).join("/")}`;
