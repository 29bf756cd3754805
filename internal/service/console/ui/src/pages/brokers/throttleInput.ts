const mebibyte = 1 << 20;

/** Converts input in MiB/s to bytes per second. Returns undefined if it is empty or invalid, which throttleError tells apart. */
export function parseThrottle(mebibytes: string): string | undefined {
  const n = Number(mebibytes);
  return Number.isFinite(n) && n > 0 ? String(Math.max(1, Math.round(n * mebibyte))) : undefined;
}

/** Returns why the input must not be submitted, or undefined if it is valid or empty. */
export function throttleError(mebibytes: string): string | undefined {
  return mebibytes.trim() !== "" && parseThrottle(mebibytes) === undefined ? "Enter a positive number." : undefined;
}
