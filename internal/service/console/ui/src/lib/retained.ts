import { useState } from "react";

/** Returns value if isCurrent is set, and otherwise the last value for which it was. value must keep its identity between renders. */
export function useRetained<T>(value: T, isCurrent: boolean): T {
  const [retained, setRetained] = useState(value);
  if (isCurrent && !Object.is(value, retained)) setRetained(value);
  return isCurrent ? value : retained;
}
