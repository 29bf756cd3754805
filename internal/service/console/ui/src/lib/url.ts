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
      navigate(encodePercent(path) + (text ? `?${text}` : ""), { replace, state });
    },
    [search, path, navigate],
  );
  return [new URLSearchParams(search), set];
}

/**
 * The router decodes the path with decodeURI, which leaves only the escapes of ; / ? : @ & = + $ , and #. Any other percent sign is a
 * part of the name. A name that itself contains one of these escapes, such as a%2Fb, cannot be told from a/b.
 */
const reservedEscape = /%(?:2[346BCF]|3[ABDF]|40)/gi;
const percentOrEscape = new RegExp(`${reservedEscape.source}|%`, "gi");

/** Finishes the decoding of a segment of the router's path. */
export const decodeSegment = (segment: string) => segment.replace(reservedEscape, decodeURIComponent);

/** Escapes the percent signs that the router has decoded, so that its path can be navigated to. */
export const encodePercent = (path: string) => path.replace(percentOrEscape, (found) => (found === "%" ? "%25" : found));

/** Removes the trailing and repeated slashes from the part of a path that follows the console's base path. */
export const tidyPath = (path: string, base: string) => `${base}/${path.slice(base.length).split("/").filter(Boolean).join("/")}`;
