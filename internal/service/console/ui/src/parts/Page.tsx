import { type ReactNode, useEffect } from "react";
import type { Loaded } from "../lib/load.ts";
import { Note } from "./Status.tsx";
import css from "./Page.module.css";
import { Empty } from "./Plain.tsx";

interface PageProps {
  title: string;
  /** Content shown next to the title. */
  aside?: ReactNode;
  crumbs?: ReactNode;
  actions?: ReactNode;
  children: ReactNode;
}

/** The layout of a page: title, actions and content. */
export function Page({ title, aside, crumbs, actions, children }: PageProps) {
  useEffect(() => {
    document.title = `${title} – brolga`;
  }, [title]);
  return (
    <div className={css.page}>
      <div>
        {crumbs && (
          <nav className={css.crumbs} aria-label="Breadcrumb">
            {crumbs}
          </nav>
        )}
        <div className={css.head}>
          <div className={css.title}>
            <h1 tabIndex={-1}>{title}</h1>
            {aside}
          </div>
          {actions && <div className={css.actions}>{actions}</div>}
        </div>
      </div>
      {children}
    </div>
  );
}

/** The page for a resource that does not exist. */
export function NotFound({ title, crumbs, what }: { title: string; crumbs: ReactNode; what: string }) {
  return (
    <Page title={title} crumbs={crumbs}>
      <Empty title={`This ${what} does not exist`}>
        It may have been deleted, or the URL may be wrong. This page will update if it is created.
      </Empty>
    </Page>
  );
}

/** A page section with a heading. */
export function Section({ title, aside, end, children }: { title: string; aside?: ReactNode; end?: ReactNode; children: ReactNode }) {
  return (
    <section className={css.section}>
      <div className={css.sectionHead}>
        <h2>{title}</h2>
        {typeof aside === "string" ? <span className="muted">{aside}</span> : aside}
        {end && <div className={css.sectionEnd}>{end}</div>}
      </div>
      {children}
    </section>
  );
}

/** Renders loaded data, a loading indicator, or an error with a retry button. */
export function Show<T>({ of, children }: { of: Loaded<T>; children: (data: T) => ReactNode }) {
  const unsupported = of.error?.code === "SECURITY_DISABLED" || of.error?.code === "UNSUPPORTED_VERSION";
  return (
    <>
      {of.error && (
        <Note level={unsupported || of.error.denied ? "info" : "bad"} alert={!unsupported}>
          {of.error.message} {of.error.hint}{" "}
          {!unsupported && (
            <button type="button" className="btn small" onClick={of.reload}>
              Retry
            </button>
          )}
        </Note>
      )}
      {of.data !== undefined
        ? children(of.data)
        : !of.error && (
            <div className={css.wait} role="status">
              Loading…
            </div>
          )}
    </>
  );
}
