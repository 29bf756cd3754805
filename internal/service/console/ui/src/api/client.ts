import { basePath } from "./base.ts";

export { seg } from "../lib/segment.ts";

/** The body of an error response. */
interface Failure {
  error: { id: string; code: string; message: string; field?: string; hint?: string };
}

/** An error response or a network failure. */
export class ApiError extends Error {
  constructor(
    readonly code: string,
    message: string,
    readonly hint = "",
    readonly field = "",
  ) {
    super(message);
  }

  /** Whether the user lacks a permission, in which case the request must not be retried automatically. */
  get denied(): boolean {
    return this.code === "FORBIDDEN" || this.code.endsWith("_AUTHORIZATION_FAILED");
  }

  /** Returns e if it is an ApiError. Anything else is taken to be a network failure. */
  static of(e: unknown): ApiError {
    if (e instanceof ApiError) return e;
    return new ApiError(
      "UNREACHABLE",
      "The console server is not responding.",
      "Check that the node is running. The page will retry automatically.",
    );
  }
}

type Query = Record<string, string | number | boolean | string[] | number[] | undefined>;

/** Returns the URL of a route under /api/v1. Parameters that are undefined, empty or false are left out of the query string. */
export function address(path: string, query: Query = {}): string {
  const params = new URLSearchParams();
  for (const [name, value] of Object.entries(query)) {
    if (value === undefined || value === "" || value === false) continue;
    for (const v of Array.isArray(value) ? value : [value]) params.append(name, String(v));
  }

  const text = params.toString();
  return `${basePath}/api/v1${path}${text ? `?${text}` : ""}`;
}

/** Sends a request and parses the response as JSON. */
export async function request<T>(method: string, path: string, query: Query = {}, body?: unknown, signal?: AbortSignal): Promise<T> {
  const response = await fetch(address(path, query), {
    method,
    signal,
    credentials: "same-origin",
    headers: method === "GET" ? {} : { "Content-Type": "application/json" }, // CSRF protection: a cross-site form cannot set this type
    body: body === undefined ? undefined : JSON.stringify(body),
  });
  if (!response.ok) throw await failure(response);
  return (response.status === 204 ? undefined : await response.json()) as T;
}

/** Converts an error response to an ApiError. A 401 also raises the event that useLogin listens for. */
export async function failure(response: Response): Promise<ApiError> {
  if (response.status === 401) dispatchEvent(new Event("brolga:login"));
  try {
    const { error } = (await response.json()) as Failure;
    return new ApiError(error.code, error.message, error.hint, error.field);
  } catch {
    return new ApiError("INTERNAL", `The server returned HTTP ${response.status}.`);
  }
}

export const get = <T>(path: string, query: Query = {}, signal?: AbortSignal) => request<T>("GET", path, query, undefined, signal);
export const post = <T>(path: string, body: unknown = {}, query: Query = {}, signal?: AbortSignal) =>
  request<T>("POST", path, query, body, signal);
