import { useEffect, useRef, useState } from "react";
import uPlot from "uplot";
import "uplot/dist/uPlot.min.css";
import { time } from "../lib/format.ts";
import { useSettings } from "../lib/settings.ts";
import css from "./TimeChart.module.css";

export interface Series {
  name: string;
  values: (number | null)[];
}

interface Props {
  title?: string;
  label: string;
  /** Times in milliseconds since 1970, rising. */
  times: number[];
  series: Series[];
  format: (value: number) => string;
  height?: number;
  /** How much time the axis spans, whatever is known of it; without it as much as there is. */
  spanMs?: number;
  /** Ticks at powers of two, as sizes want it. */
  binary?: boolean;
  /** What to say where nothing is known. */
  empty?: string;
}

const powersOfTwo = Array.from({ length: 50 }, (_, i) => 2 ** i);
/** Steps of the time axis in seconds; shorter ones would repeat what the labels say. */
const steps = [1, 5, 10, 15, 30, 60, 300, 600, 900, 1800, 3600, 7200, 10_800, 21_600, 43_200, 86_400, 604_800];
const colours = ["--chart-1", "--chart-2", "--chart-3"];

/** Lines over time with axes; the legend has the newest values, or those under the pointer, in all charts at once. */
export function TimeChart({ title, label, times, series, format, height = 176, spanMs, binary, empty }: Props) {
  const host = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot>(null);
  const [at, setAt] = useState<number | null>(null);
  const { theme, zone } = useSettings();
  const dark = useDark();
  const names = series.map((s) => s.name).join("\n");
  const data: uPlot.AlignedData = [times.map((t) => t / 1000), ...series.map((s) => s.values)];
  const known = series.some((s) => s.values.some((v) => v !== null));
  const now = useRef({ format, spanMs });
  now.current = { format, spanMs };

  useEffect(() => {
    const element = host.current!;
    const line = colours.map((v) => resolve(element, v));
    const axis: uPlot.Axis = {
      stroke: resolve(element, "--muted"),
      grid: { stroke: resolve(element, "--line"), width: 1 },
      ticks: { show: false },
      font: `11px ${getComputedStyle(element).fontFamily}`,
    };
    const made = new uPlot(
      {
        width: element.clientWidth || 320,
        height,
        legend: { show: false },
        padding: [8, 8, 0, 0],
        series: [
          {},
          ...names.split("\n").map(
            (name, i): uPlot.Series => ({
              label: name,
              stroke: line[i],
              width: 1.5,
              points: { show: false },
              fill: i === 0 ? line[i]!.replace("rgb(", "rgba(").replace(")", ", 0.08)") : undefined,
            }),
          ),
        ],
        axes: [
          {
            ...axis,
            size: 24,
            gap: 4,
            space: 64,
            incrs: steps,
            values: (_, ticks, __, ___, step) => ticks.map((s) => tick(time(s * 1000, zone), step)),
          },
          {
            ...axis,
            size: 64,
            gap: 6,
            space: 36,
            incrs: binary ? powersOfTwo : undefined,
            values: (_, ticks) => distinct(ticks.map((v) => now.current.format(v))),
          },
        ],
        scales: {
          x: { range: (_, min, max) => (now.current.spanMs ? [max - now.current.spanMs / 1000, max] : [min, max]) },
          y: { range: (_, __, max) => [0, max > 0 ? max * 1.08 : 1] },
        },
        cursor: { y: false, points: { size: 6 }, drag: { x: false, y: false }, sync: { key: "time" } },
        hooks: { setCursor: [(u) => setAt(u.cursor.left !== undefined && u.cursor.left >= 0 ? (u.cursor.idx ?? null) : null)] },
      },
      data,
      element,
    );
    plot.current = made;
    const resize = new ResizeObserver(() => made.setSize({ width: element.clientWidth, height }));
    resize.observe(element);
    return () => {
      resize.disconnect();
      made.destroy();
      plot.current = null;
    };
    // The chart is built again when its looks change; values are only set.
  }, [names, theme, dark, zone, height]);

  useEffect(() => plot.current?.setData(data), [times, series, spanMs]);

  const shown = series.map((s) => {
    const value = at === null ? s.values.findLast((v) => v !== null) : s.values[at];
    return { name: s.name, text: value === null || value === undefined ? "–" : format(value) };
  });
  return (
    <div className={css.box}>
      <div className={css.head}>
        {title && <h3>{title}</h3>}
        {at !== null && times[at] !== undefined && <span className="muted">{time(times[at], zone).slice(0, 19)}</span>}
        <ul className={css.legend}>
          {shown.map((s, i) => (
            <li key={s.name}>
              <span className={css.key} style={{ background: `var(${colours[i]})` }} /> {s.name} <b>{s.text}</b>
            </li>
          ))}
        </ul>
      </div>
      <div className={css.plot}>
        <div ref={host} className="chart" role="img" aria-label={`${label}: ${shown.map((s) => `${s.name} ${s.text}`).join(", ")}`} />
        {!known && empty && <p className={css.empty}>{empty}</p>}
      </div>
    </div>
  );
}

/** Leaves out what the next label says again: small steps are rounded. */
const distinct = (labels: string[]) => labels.map((l, i) => (l === labels[i + 1] ? "" : l));

/** A time as the axis writes it: the part that changes from one tick to the next. */
function tick(text: string, stepSeconds: number): string {
  if (stepSeconds >= 86_400) return text.slice(5, 10);
  return stepSeconds < 60 ? text.slice(11, 19) : text.slice(11, 16);
}

/** The colour that a token stands for now; a canvas knows no tokens. */
function resolve(near: HTMLElement, token: string): string {
  const probe = document.createElement("span");
  probe.style.color = `var(${token})`;
  near.append(probe);
  const colour = getComputedStyle(probe).color;
  probe.remove();
  return colour;
}

function useDark(): boolean {
  const [dark, setDark] = useState(() => matchMedia("(prefers-color-scheme: dark)").matches);
  useEffect(() => {
    const query = matchMedia("(prefers-color-scheme: dark)");
    const tell = () => setDark(query.matches);
    query.addEventListener("change", tell);
    return () => query.removeEventListener("change", tell);
  }, []);
  return dark;
}
