import Markdown, { type MarkdownToJSX } from "markdown-to-jsx/react";
import { type ComponentProps, useEffect, useMemo } from "react";
import { Link } from "wouter";
import { basePath } from "../../api/base.ts";
import { to, useCluster } from "../../lib/cluster.ts";
import { useLoad } from "../../lib/load.ts";
import { Page, Show } from "../../parts/Page.tsx";
import css from "./Docs.module.css";
import { anchor, resolveFile, resolveLink, splitPage } from "./markdown.ts";

async function load(page: string, signal: AbortSignal) {
  // Any other character could lead the browser to a path outside of the documentation.
  const response = /^[\w/-]+$/.test(page) ? await fetch(`${basePath}/docs/${page}.md`, { signal }) : undefined;
  return splitPage(response?.ok ? await response.text() : "# Page not found\nThe documentation of this release has no such page.");
}

/** Shows a page of the documentation that is embedded in the server. page is its path in docs/, without the extension. */
export default function DocsPage({ page }: { page: string }) {
  const { id } = useCluster();
  const loaded = useLoad(page, (signal) => load(page, signal));

  // The heading that the URL's fragment names exists only once the page has loaded.
  useEffect(() => {
    if (loaded.data) (document.getElementById(location.hash.slice(1)) ?? document.body).scrollIntoView();
  }, [loaded.data]);

  // The overrides are components. If they were created in every render, React would remount their elements.
  const options = useMemo((): MarkdownToJSX.Options => {
    const a = ({ href = "", children }: ComponentProps<"a">) => {
      if (/^https?:/.test(href)) return <a href={href}>{children}</a>;
      const file = resolveFile(page, href);
      if (file) return <a href={basePath + file}>{children}</a>;
      const target = resolveLink(page, href);
      // A page that the server does not embed is named without a link.
      if (!target) return children;
      const address = to.cluster(id, `docs/${target}`);
      // The browser scrolls to a fragment of the current page only for a plain link.
      return target.startsWith(`${page}#`) ? <a href={basePath + address}>{children}</a> : <Link href={address}>{children}</Link>;
    };

    const img = ({ src = "", alt }: ComponentProps<"img">) => {
      const path = resolveFile(page, src);
      return path && <img src={basePath + path} alt={alt} />;
    };

    // These elements can overflow, and must be focusable to be scrolled with the keyboard.
    const scrollable = { props: { tabIndex: 0 } };
    return { disableParsingRawHTML: true, slugify: anchor, overrides: { a, img, pre: scrollable, table: scrollable } };
  }, [id, page]);

  return (
    <Page
      title={loaded.data?.title ?? "Documentation"}
      crumbs={page !== "README" && <Link href={to.cluster(id, "docs")}>Documentation</Link>}
    >
      <Show of={loaded}>
        {({ body }) => (
          <article className={css.page}>
            <Markdown options={options}>{body}</Markdown>
          </article>
        )}
      </Show>
    </Page>
  );
}
