import { useSyncExternalStore } from "react";

const small = matchMedia("(max-width: 640px)");

function subscribe(listener: () => void) {
  small.addEventListener("change", listener);
  return () => small.removeEventListener("change", listener);
}

/** Returns whether the window is as narrow as a phone. */
export const usePhone = () => useSyncExternalStore(subscribe, () => small.matches);
