import { type ReactNode, useEffect, useRef } from "react";
import type { Loaded } from "../lib/load.ts";
import { Note } from "./Status.tsx";
import css from "./Page.module.css";
import { Empty } from "./Plain.tsx";

interface PageProps {
  title: string;
  /** What stands beside the title. */
  beside?: ReactNode;
  crumbs?: ReactNode;
  actions?: ReactNode;
  children: ReactNode;
}

/** A page: its name, what can be done, what there is. */
export function Page({ title, beside, crumbs, actions, children }: PageProps) {
  const heading = useRef<HTMLHeadingElement>(null);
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
            <h1 ref={heading} tabIndex={-1}>
              {title}
            </h1>
            {beside}
          </div>
          {actions && <div className={css.actions}>{actions}</div>}
        </div>
      </div>
      {children}
    </div>
  );
}

/** A page of something that is not there any more, or never was. */
export function Gone({ title, crumbs, what }: { title: string; crumbs: ReactNode; what: string }) {
  return (
    <Page title={title} crumbs={crumbs}>
      <Empty title={`There is no ${what} of this name`}>
        It was deleted, or the address is wrong. If it comes back, it appears here by itself.
      </Empty>
    </Page>
  );
}

/** A part of a page under a heading. */
export function Section({ title, beside, end, children }: { title: string; beside?: ReactNode; end?: ReactNode; children: ReactNode }) {
  return (
    <section className={css.section}>
      <div className={css.sectionHead}>
        <h2>{title}</h2>
        {beside}
        {end && <div className={css.sectionEnd}>{end}</div>}
      </div>
      {children}
    </section>
  );
}

/** What was loaded, or that it is on its way, or why it is not there and what to do. */
export function Show<T>({ of, children }: { of: Loaded<T>; children: (data: T) => ReactNode }) {
  return (
    <>
      {of.error && (
        <Note level={of.error.code === "SECURITY_DISABLED" ? "info" : "bad"}>
          {of.error.message} {of.error.hint}{" "}
          {of.error.code !== "SECURITY_DISABLED" && (
            <button type="button" className="btn small" onClick={of.reload}>
              Try again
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
