import { type KeyboardEvent, useEffect, useId, useState } from "react";
import { useLocation } from "wouter";
import { get } from "../api/client.ts";
import type { BrokerList, GroupPage, TopicPage } from "../api/types.ts";
import { api, to, useCluster } from "../lib/cluster.ts";
import { change } from "../lib/settings.ts";
import { Dialog } from "../parts/Dialog.tsx";
import { Icon, type IconName } from "../parts/Icon.tsx";
import css from "./Palette.module.css";
import { navItemsOf } from "./Sidebar.tsx";

interface Entry {
  name: string;
  kind: string;
  icon: IconName;
  run: () => void;
}

/** The command palette (Ctrl-K), which searches pages, topics, groups, brokers and actions by name. */
export function Palette({ onClose }: { onClose: () => void }) {
  const [text, setText] = useState("");
  const [selected, setSelected] = useState(0);
  const id = useId();
  const entries = useEntries(text, onClose);
  const current = Math.min(selected, Math.max(entries.length - 1, 0)); // the list can shrink under the selection

  // The focus stays in the input, so the browser does not scroll to the selected entry by itself.
  useEffect(() => {
    document.getElementById(`${id}-${current}`)?.scrollIntoView({ block: "nearest" });
  }, [id, current]);

  const onKey = (e: KeyboardEvent) => {
    if (e.key === "ArrowDown") setSelected(Math.min(current + 1, entries.length - 1));
    else if (e.key === "ArrowUp") setSelected(Math.max(current - 1, 0));
    else if (e.key === "Enter") entries[current]?.run();
    else return;
    e.preventDefault();
  };

  return (
    <Dialog title="Go to" onClose={onClose} transient>
      <div className={css.box}>
        <input
          className={`input ${css.input}`}
          data-first
          value={text}
          placeholder="Search pages, topics, groups, brokers and actions"
          role="combobox"
          aria-expanded="true"
          aria-controls={id}
          aria-activedescendant={entries.length ? `${id}-${current}` : undefined}
          aria-label="Go to"
          onChange={(e) => {
            setText(e.target.value);
            setSelected(0);
          }}
          onKeyDown={onKey}
        />
        <ul className={css.list} id={id} role="listbox" aria-label="Matches">
          {entries.map((e, i) => (
            <li
              key={`${e.kind}/${e.name}`}
              id={`${id}-${i}`}
              role="option"
              aria-selected={i === current}
              className={`${css.item} ${i === current ? css.active : ""}`}
              onClick={e.run}
              onMouseMove={() => setSelected(i)}
            >
              <Icon name={e.icon} /> <span className="clip">{e.name}</span> <span className={css.kind}>{e.kind}</span>
            </li>
          ))}
        </ul>
        {entries.length === 0 && <p className="muted">No matches.</p>}
      </div>
    </Dialog>
  );
}

/** Returns the pages and actions that match text, followed by the topics, groups and brokers that the server finds. */
function useEntries(text: string, onClose: () => void): Entry[] {
  const cluster = useCluster();
  const [, navigate] = useLocation();
  const [found, setFound] = useState<Entry[]>([]);

  const go = (path: string) => () => {
    onClose();
    navigate(path);
  };

  useEffect(() => {
    const stop = new AbortController();
    const timer = setTimeout(() => void search(), 120);
    const search = async () => {
      const clusterId = cluster.id;
      const query = { q: text, limit: 20 };
      // A request that fails leaves out only its own kind of entries.
      const [topics, groups, brokers] = await Promise.allSettled([
        get<TopicPage>(api(clusterId, "/topics"), { ...query, internal: true }, stop.signal),
        get<GroupPage>(api(clusterId, "/groups"), query, stop.signal),
        get<BrokerList>(api(clusterId, "/brokers"), {}, stop.signal),
      ]);
      if (stop.signal.aborted) return;

      const list: Entry[] = [];
      if (topics.status === "fulfilled") {
        for (const topic of topics.value.topics)
          list.push({ name: topic.name, kind: "Topic", icon: "topics", run: go(to.topic(clusterId, topic.name)) });
      }
      if (groups.status === "fulfilled") {
        for (const group of groups.value.groups)
          list.push({ name: group.name, kind: "Group", icon: "groups", run: go(to.group(clusterId, group.name)) });
      }
      if (brokers.status === "fulfilled") {
        for (const broker of brokers.value.brokers) {
          const name = `Broker ${broker.id}`;
          if (name.toLowerCase().includes(text.toLowerCase()))
            list.push({ name, kind: `${broker.host}:${broker.port}`, icon: "brokers", run: go(to.broker(clusterId, broker.id)) });
        }
      }
      setFound(list);
    };

    return () => {
      clearTimeout(timer);
      stop.abort();
    };
  }, [text, cluster.id]);

  const act = (run: () => void) => () => {
    onClose();
    run();
  };
  const fixed: Entry[] = [
    ...navItemsOf(cluster).map((p): Entry => ({ name: p.name, kind: "Page", icon: p.icon, run: go(to.cluster(cluster.id, p.page)) })),
    { name: "Recommendations", kind: "Page", icon: "right", run: go(to.cluster(cluster.id, "recommendations")) },
    { name: "Clusters", kind: "Page", icon: "clusters", run: go("/clusters") },
    { name: "Create topic", kind: "Action", icon: "plus", run: go(`${to.cluster(cluster.id, "topics")}?create=1`) },
    { name: "Dark theme", kind: "Action", icon: "moon", run: act(() => change({ theme: "dark" })) },
    { name: "Light theme", kind: "Action", icon: "sun", run: act(() => change({ theme: "light" })) },
    { name: "Show times in UTC", kind: "Action", icon: "clock", run: act(() => change({ zone: "UTC" })) },
    { name: "Show local times", kind: "Action", icon: "clock", run: act(() => change({ zone: "local" })) },
  ];

  const words = text.toLowerCase().split(/\s+/).filter(Boolean);
  // The results may be for an earlier, shorter query. Filter them again so that Enter cannot select a stale match.
  return [...fixed, ...found].filter((e) => words.every((w) => e.name.toLowerCase().includes(w)));
}
