/** Makes the browser ask before it leaves the page, until work has ended. */
export async function keepPageOpen<T>(work: Promise<T>): Promise<T> {
  const ask = (e: Event) => e.preventDefault();
  addEventListener("beforeunload", ask);
  try {
    return await work;
  } finally {
    removeEventListener("beforeunload", ask);
  }
}
