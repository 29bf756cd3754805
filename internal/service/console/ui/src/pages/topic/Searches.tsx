import { type FormEvent, useState } from "react";
import { ApiError, get, request, seg } from "../../api/client.ts";
import type { Done, SavedSearch, SavedSearches } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { useQuery } from "../../lib/url.ts";
import { Icon } from "../../parts/Icon.tsx";
import { Popover } from "../../parts/Popover.tsx";
import { Note } from "../../parts/Status.tsx";
import css from "./Messages.module.css";

/** The URL parameters that make up a saved search. All others are ignored. */
const savedParams = [
  "from",
  "offset",
  "time",
  "until",
  "partitions",
  "q",
  "filter",
  "committed",
  "fields",
  "keyDeserializer",
  "valueDeserializer",
  "protoSubject",
  "valueMessage",
];

/** Returns the parameters of query that a saved search stores. */
const savedPartOf = (query: URLSearchParams) =>
  new URLSearchParams(savedParams.flatMap((name) => (query.get(name) ? [[name, query.get(name)!]] : []))).toString();

/** Lists, applies and saves the searches of a topic, which are shared by all users. */
export function Searches({ topic, blocked }: { topic: string; blocked?: string }) {
  const { id, readOnly } = useCluster();
  const [query, setQuery] = useQuery();
  const [saved, setSaved] = useState<SavedSearch[]>();
  const [name, setName] = useState("");
  const [error, setError] = useState<ApiError>();

  const path = api(id, `/topics/${seg(topic)}/searches`);
  const currentSearch = savedPartOf(query);

  /** Makes a change, if there is one, and reloads the list. */
  const run = async (change?: () => Promise<unknown>) => {
    try {
      await change?.();
      setSaved((await get<SavedSearches>(path)).searches);
      setError(undefined);
    } catch (e) {
      setError(ApiError.of(e));
    }
  };

  const save = (e: FormEvent) => {
    e.preventDefault();
    void run(() => request<Done>("POST", path, {}, { name, query: currentSearch })).then(() => setName(""));
  };

  const apply = (search: SavedSearch) => {
    const next = new URLSearchParams(search.query);
    // Parameters that the search lacks are removed, and so is the open record.
    setQuery(Object.fromEntries([...savedParams, "message"].map((param) => [param, param === "message" ? null : next.get(param)])));
  };

  return (
    <Popover label="Saved" name="Saved searches" onOpen={() => void run()}>
      <strong>Saved searches</strong>
      {saved?.length === 0 && <p className="muted">No saved searches. Saved searches are shared with other users.</p>}
      <ul className={css.saved}>
        {saved?.map((search) => (
          <li key={search.name}>
            <button
              type="button"
              className="btn small quiet"
              aria-current={search.query === currentSearch || undefined}
              onClick={() => apply(search)}
            >
              {search.name}
            </button>
            <button
              type="button"
              className="btn small quiet"
              aria-label={`Delete search ${search.name}`}
              disabled={readOnly}
              onClick={() => void run(() => request<Done>("DELETE", `${path}/${seg(search.name)}`))}
            >
              <Icon name="close" size={12} />
            </button>
          </li>
        ))}
      </ul>
      <form className="row" onSubmit={save}>
        <input
          className="input grow"
          aria-label="Search name"
          placeholder="Search name"
          value={name}
          disabled={readOnly}
          onChange={(e) => setName(e.target.value)}
        />
        <button type="submit" className="btn small" disabled={!name.trim() || currentSearch === "" || readOnly || Boolean(blocked)}>
          Save
        </button>
      </form>
      {(blocked || currentSearch === "") && <p className="muted">{blocked ?? "Enter a search to save it."}</p>}
      {error && (
        <Note level="bad">
          {error.message} {error.hint}
        </Note>
      )}
    </Popover>
  );
}
