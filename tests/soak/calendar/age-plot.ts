import { medianOf } from './age-verdict.ts';
import type { Life, StepSample } from './calendar-run.ts';
import { stepsPerDay, traffic } from './service-traffic.ts';

type Panel = { readonly title: string; readonly points: readonly (readonly [day: number, value: number])[] };

const columns = 3;
const cell = { width: 290, height: 160 };
const frame = { left: 50, top: 34, width: 220, height: 100 };

/** An SVG with a panel for each measure over the days. Every axis begins at zero. */
export function plotLife({ steps, starts }: Life): string {
  const days = [...Map.groupBy(steps, (_, index) => Math.floor(index / stepsPerDay) + 1)];
  const daily = (title: string, valueOf: (step: StepSample) => number): Panel => ({
    title,
    points: days.map(([day, ofDay]) => [day, medianOf(ofDay.map(valueOf))]),
  });
  const panels: readonly Panel[] = [
    daily('resident memory, MiB', ({ memory }) => memory),
    daily('disk, MiB', ({ disk }) => disk),
    { title: 'start, ms of CPU', points: starts.map(({ day, cpuMs }) => [day, cpuMs]) },
    ...Object.keys(traffic).map((kind) =>
      daily(`${kind}, µs of CPU`, ({ callUs }) => callUs[kind] ?? Number.NaN),
    ),
  ];
  const size = `${columns * cell.width} ${Math.ceil(panels.length / columns) * cell.height}`;
  return `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${size}" font-family="sans-serif" font-size="11" fill="#333">
<title>The costs of a store over ${days.length} days</title>
<rect width="100%" height="100%" fill="#fff"/>
${panels.map((panel, index) => drawPanel(panel, index, days.length)).join('\n')}
</svg>
`;
}

function drawPanel({ title, points }: Panel, index: number, days: number): string {
  const { left, top, width, height } = frame;
  const highest = Math.max(...points.map(([, value]) => value));
  const unit = 10 ** Math.floor(Math.log10(highest));
  const limit = Math.ceil(highest / unit) * unit;
  const line = points.map(
    ([day, value]) => `${((day / days) * width).toFixed(1)},${((1 - value / limit) * height).toFixed(1)}`,
  );
  return `<g transform="translate(${(index % columns) * cell.width + left} ${Math.floor(index / columns) * cell.height + top})">
<text y="-12" font-size="13" font-weight="bold">${title}</text>
<path d="M0 0h${width}M0 ${height / 2}h${width}M0 ${height}h${width}" stroke="#ddd"/>
${[0, 0.5, 1].map((part) => `<text x="-6" y="${(1 - part) * height + 4}" text-anchor="end">${part * limit}</text>`).join('')}
<text y="${height + 16}">day 0</text><text x="${width}" y="${height + 16}" text-anchor="end">day ${days}</text>
<polyline points="${line.join(' ')}" fill="none" stroke="#2563eb" stroke-width="1.2"/>
</g>`;
}
