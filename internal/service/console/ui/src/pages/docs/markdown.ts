/** Separates a page's title from its body, and removes comments and diagrams, which the console does not draw. */
export function splitPage(text: string): { title: string; body: string } {
  const heading = /^# (.*)\n/m;
  const body = text
    .replace(heading, "")
    .replace(/^<!--.*?-->$/gms, "")
    .replace(/^```mermaid$.*?^```$/gms, "*The console does not show the diagram that belongs here.*");
  return { title: heading.exec(text)?.[1]?.replaceAll("`", "") ?? "Documentation", body };
}

/** Returns the ID of a heading, as GitHub forms it. */
export const anchor = (heading: string) =>
  heading
    .toLowerCase()
    .replace(/[^\p{L}\d _-]/gu, "")
    .replaceAll(" ", "-");

/** Returns the page and fragment that a relative link leads to, or undefined if the server does not embed that page. */
export function resolveLink(page: string, href: string): string | undefined {
  const url = new URL(href, `file:///docs/${page}.md`);
  const target = /^\/docs\/(README|(?:explanation|operate|reference|tutorials|use)\/[^/]+)\.md$/.exec(url.pathname);
  return target ? target[1] + url.hash : undefined;
}

/** Returns the path on the server of an image or an OpenAPI description, or undefined if the server does not embed it. */
export function resolveFile(page: string, href: string): string | undefined {
  const { pathname } = new URL(href, `file:///docs/${page}.md`);
  return /^\/docs\/(use\/screenshots\/|reference\/[\w-]+\.json$)/.test(pathname) ? pathname : undefined;
}
