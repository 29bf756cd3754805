import { useEffect, useEffectEvent, useRef, useState } from "react";
import uPlot from "uplot";
import "uplot/dist/uPlot.min.css";
import { time } from "../lib/format.ts";
import { isolatedPoints, type Marker, timeRange, valueRange } from "../lib/series.ts";
import { useSettings } from "../lib/settings.ts";
import css from "./TimeChart.module.css";

export interface Series {
  name: string;
  values: (number | null)[];
}

interface Props {
  title?: string;
  label: string;
  /** Unix times in milliseconds, in ascending order. */
  times: number[];
  series: Series[];
  format: (value: number) => string;
  height?: number;
  /** Places the ticks at powers of two, for byte sizes. */
  binary?: boolean;
  /** Places the ticks at whole numbers, for counts. */
  whole?: boolean;
  /** The length of the time axis. By default, it fits the data. */
  minutes?: number;
  /** The text to show instead of the axes if there are no values. */
  empty?: string;
  markers?: Marker[];
}

const powersOfTwo = Array.from({ length: 50 }, (_, i) => 2 ** i);
const wholeNumbers = Array.from({ length: 19 }, (_, i) => [1, 2, 5].map((n) => n * 10 ** i)).flat();
/** Unlike the default intervals, these lack 0.25, which a label would round to 0.3. */
const tenths = [0.1, 0.2, 0.5, ...wholeNumbers];
/** Tick intervals of the time axis in seconds. Shorter ones would produce duplicate labels. */
const steps = [1, 5, 10, 15, 30, 60, 300, 600, 900, 1800, 3600, 7200, 10_800, 21_600, 43_200, 86_400, 604_800];
const colors = ["--chart-1", "--chart-2", "--chart-3"];

/** A line chart over time, with a gap for each null. The legend shows the latest values, or those under the pointer in any chart. */
export function TimeChart({ title, label, times, series, format, height = 176, binary, whole, minutes, empty, markers = [] }: Props) {
  const host = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot>(null);
  const [hovered, setHovered] = useState<number | null>(null); // the index of the time under the pointer
  const { theme, zone } = useSettings();
  const dark = useDark();

  const names = series.map((s) => s.name).join("\n"); // a string, so that the effect compares the names by value
  const data: uPlot.AlignedData = [times.map((t) => t / 1000), ...series.map((s) => s.values)];
  const hasValues = series.some((s) => s.values.some((v) => v !== null));
  // The chart's callbacks outlive the render that created them, so they read these props through an effect event.
  const latestProps = useEffectEvent(() => ({ format, markers, minutes }));

  // The chart is rebuilt only when its appearance changes, and the next effect sets new values. theme and dark are dependencies because
  // the colors are resolved here.
  useEffect(() => {
    const element = host.current!;
    const lineColors = colors.map((v) => resolve(element, v));
    const markerColor = resolve(element, "--warn");
    const axis: uPlot.Axis = {
      stroke: resolve(element, "--muted"),
      grid: { stroke: resolve(element, "--line"), width: 1 },
      ticks: { show: false },
      font: `11px ${getComputedStyle(element).fontFamily}`,
    };

    const lines = names.split("\n").map(
      (name, i): uPlot.Series => ({
        label: name,
        stroke: lineColors[i],
        width: 1.5,
        points: { show: false, size: 4, fill: lineColors[i], filter: (u, index) => isolatedPoints(u.data[index]!) },
        fill: i === 0 ? lineColors[i]!.replace("rgb(", "rgba(").replace(")", ", 0.08)") : undefined,
      }),
    );

    const chart = new uPlot(
      {
        width: element.clientWidth || 320,
        height,
        legend: { show: false },
        padding: [14, 24, 0, 0],
        series: [
          {}, // the time axis
          ...lines,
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
            space: 20,
            incrs: (binary && powersOfTwo) || (whole ? wholeNumbers : tenths),
            values: (_, ticks) => distinct(ticks.map((v) => latestProps().format(v))),
          },
        ],
        scales: {
          x: { range: (_, min, max) => timeRange(min, max, latestProps().minutes) },
          y: { range: (_, __, max) => valueRange(max) },
        },
        cursor: { y: false, points: { size: 6 }, drag: { x: false, y: false }, sync: { key: "time" } },
        hooks: {
          draw: [(u) => drawMarkers(u, latestProps().markers, markerColor)],
          setCursor: [(u) => setHovered(u.cursor.left !== undefined && u.cursor.left >= 0 ? (u.cursor.idx ?? null) : null)],
        },
      },
      data,
      element,
    );
    plot.current = chart;

    const resize = new ResizeObserver(() => chart.setSize({ width: element.clientWidth, height }));
    resize.observe(element);

    return () => {
      resize.disconnect();
      chart.destroy();
      plot.current = null;
    };
  }, [names, theme, dark, zone, height]);

  // setData also redraws the markers. They are compared by time, because the array can be new on each render.
  useEffect(() => plot.current?.setData(data), [times, series, minutes, markers.map((m) => m.at).join()]);

  const legend = series.map((s) => {
    const value = hovered === null ? s.values.at(-1) : s.values[hovered];
    return { name: s.name, text: value === null || value === undefined ? "–" : format(value) };
  });

  return (
    <div className={css.box}>
      <div className={css.head}>
        {title && <h3>{title}</h3>}
        {hovered !== null && times[hovered] !== undefined && <span className="muted">{time(times[hovered], zone).slice(0, 19)}</span>}
        <ul className={css.legend}>
          {legend.map((s, i) => (
            <li key={s.name}>
              <span className={css.key} style={{ background: `var(${colors[i]})` }} /> {s.name} <b>{s.text}</b>
            </li>
          ))}
        </ul>
      </div>
      <div className={css.plot}>
        <div ref={host} className="chart" role="img" aria-label={`${label}: ${legend.map((s) => `${s.name} ${s.text}`).join(", ")}`} />
        {!hasValues && empty && <p className={css.empty}>{empty}</p>}
      </div>
    </div>
  );
}

/** Draws a dashed line for each marker in the visible range, and the labels for which there is room. */
function drawMarkers(chart: uPlot, markers: Marker[], color: string) {
  const { ctx, bbox } = chart;
  const scale = uPlot.pxRatio;
  ctx.save();
  ctx.strokeStyle = color;
  ctx.fillStyle = color;
  ctx.lineWidth = scale;
  ctx.textBaseline = "top";
  ctx.setLineDash([4 * scale, 3 * scale]);

  const visible = markers.filter((marker) => marker.at / 1000 >= chart.scales.x!.min!);
  ctx.textAlign = "left";
  const taken: { left: number; right: number }[] = [];
  for (const marker of visible) {
    const x = Math.min(chart.valToPos(marker.at / 1000, "x", true), bbox.left + bbox.width);
    ctx.stroke(new Path2D(`M${x} ${bbox.top}v${bbox.height}`));

    const width = ctx.measureText(marker.label).width + 8 * scale;
    const left = Math.min(Math.max(x - width / 2, bbox.left), ctx.canvas.width - width);
    const right = left + width;
    if (left < 0 || taken.some((other) => left < other.right && other.left < right)) continue;
    taken.push({ left, right });
    ctx.fillText(marker.label, left, 0);
  }
  ctx.restore();
}

/** Blanks labels that are equal to the previous one after rounding. */
const distinct = (labels: string[]) => labels.map((l, i) => (l === labels[i - 1] ? "" : l));

/** Returns the part of a timestamp that changes between ticks. */
function tick(text: string, stepSeconds: number): string {
  if (stepSeconds >= 86_400) return text.slice(5, 10);
  return stepSeconds < 60 ? text.slice(11, 19) : text.slice(11, 16);
}

/** Resolves a CSS variable to a color, because a canvas does not support variables. */
function resolve(near: HTMLElement, token: string): string {
  const probe = document.createElement("span");
  probe.style.color = `var(${token})`;
  near.append(probe);
  const color = getComputedStyle(probe).color;
  probe.remove();
  return color;
}

/** Returns whether the system prefers a dark color scheme. */
function useDark(): boolean {
  const [dark, setDark] = useState(() => matchMedia("(prefers-color-scheme: dark)").matches);
  useEffect(() => {
    const query = matchMedia("(prefers-color-scheme: dark)");
    const update = () => setDark(query.matches);
    query.addEventListener("change", update);
    return () => query.removeEventListener("change", update);
  }, []);
  return dark;
}
