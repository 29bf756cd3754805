import { Component, type ReactNode } from "react";
import { Note } from "./Status.tsx";

/** An error boundary. It resets when the location changes. */
export class Boundary extends Component<{ at: string; children: ReactNode }, { at: string; error?: Error }> {
  override state: { at: string; error?: Error } = { at: this.props.at };

  static getDerivedStateFromError(error: unknown) {
    return { error: error instanceof Error ? error : new Error(String(error)) };
  }

  static getDerivedStateFromProps(props: { at: string }, state: { at: string }) {
    return props.at === state.at ? null : { at: props.at, error: undefined };
  }

  override render() {
    const { error } = this.state;
    if (!error) return this.props.children;
    return (
      <div className="stack" style={{ padding: "var(--s4)" }}>
        <h1>Failed to display this page</h1>
        <Note level="bad">{error.message}</Note>
        <div>
          <button type="button" className="btn" onClick={() => location.reload()}>
            Reload
          </button>
        </div>
      </div>
    );
  }
}
