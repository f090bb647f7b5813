import { type EChartsOption, init, type LineSeriesOption } from 'echarts';
import type { Origin } from './plot-data.ts';

export type Axis = {
  /** With the unit. */
  readonly name: string;
  /** Default: a linear axis. */
  readonly logBase?: number;
  readonly min?: number;
  readonly max?: number;
};

/** A value of null leaves a gap in the line. */
export type Line = {
  readonly system: string;
  readonly points: readonly (readonly [x: number, y: number | null])[];
};

export type Panel = {
  readonly title: string;
  readonly x: Axis;
  readonly y: Axis;
  readonly lines: readonly Line[];
  /** Makes the panel a timeline: each value is a filled step up to the next, and a band covers x from 0 to this value. */
  readonly pauseEnd?: number;
};

export type Figure = {
  readonly title: string;
  readonly rows: readonly (readonly Panel[])[];
  readonly panelHeight: number;
  /** Lines of small print below the panels. */
  readonly notes: readonly string[];
  readonly origin: Origin;
};

const width = 840;
const headHeight = 72;
const noteHeight = 17;
const margin = { left: 78, right: 24, top: 32, bottom: 54 };
const ink = '#1f2328';
const faintInk = '#57606a';
export const pauseColor = '#d7301f';

type Style = { readonly color: string; readonly symbol: string; readonly dash: 'solid' | number[] };

/** The colours are Okabe and Ito's for colour-blind readers. Symbols and dashes tell the lines apart without colour. */
const quorateStyles: Readonly<Record<string, Style>> = {
  'quorate vanilla': { color: '#e69f00', symbol: 'triangle', dash: [8, 4] },
  'quorate pipelined': { color: '#0072b2', symbol: 'circle', dash: 'solid' },
  'quorate nilext': { color: '#009e73', symbol: 'diamond', dash: [12, 3] },
};
const etcdStyle: Style = { color: '#333333', symbol: 'emptyRect', dash: [2, 3] };

export function labelOf(system: string): string {
  return system.replace(/^quorate/, 'Quorate');
}

/**
 * Renders a figure as SVG. The same figure always gives the same text. The picture has its own white background, because
 * an image cannot know the colours of the page that shows it.
 */
export function renderFigure(figure: Figure): string {
  const notes = [...figure.notes, captionOf(figure.origin)];
  const notesTop = headHeight + figure.rows.length * figure.panelHeight + 4;
  const height = notesTop + notes.length * noteHeight + 12;
  const chart = init(null, null, { renderer: 'svg', ssr: true, width, height });
  try {
    chart.setOption(optionOf(figure, notes, notesTop));
    // ECharts numbers classes and ids across all charts of a process. The classes only style what the mouse is over.
    const svg = chart
      .renderToSVGString()
      .replaceAll(/<style[^]*?<\/style>| (?:class|ecmeta_\w+)="[^"]*"/g, '')
      .replaceAll(/\bzr\d+-/g, 'plot-');
    return `${svg}\n`;
  } finally {
    chart.dispose();
  }
}

function captionOf({ version, date, machine, isQuick }: Origin): string {
  const where = `${machine.cores} cores of ${machine.cpu.trim()}, Node.js ${machine.node}`;
  return `Quorate ${version}, ${date}, ${where}.${isQuick ? ' Quick run: rough figures.' : ''}`;
}

function optionOf({ title, rows, panelHeight }: Figure, notes: string[], notesTop: number): EChartsOption {
  const panels = rows.flatMap((row, rowIndex) =>
    row.map((panel, column) => ({
      ...panel,
      grid: {
        left: (column * width) / row.length + margin.left,
        top: headHeight + rowIndex * panelHeight + margin.top,
        width: width / row.length - margin.left - margin.right,
        height: panelHeight - margin.top - margin.bottom,
        outerBoundsMode: 'none' as const,
      },
    })),
  );
  const text = (content: string, left: number, top: number, fontSize: number, isBold: boolean) => ({
    text: content,
    left,
    top,
    padding: 0,
    textStyle: { fontSize, color: isBold ? ink : faintInk, fontWeight: isBold ? 600 : 400 },
  });
  return {
    animation: false,
    backgroundColor: '#ffffff',
    textStyle: { fontFamily: 'Helvetica, Arial, sans-serif' },
    title: [
      text(title, 16, 14, 18, true),
      ...panels.map((panel) => text(panel.title, panel.grid.left, panel.grid.top - 24, 13, true)),
      ...notes.map((note, index) => text(note, 16, notesTop + index * noteHeight, 12, false)),
    ],
    legend: { left: 12, top: 40, itemGap: 28, itemWidth: 36, textStyle: { color: ink, fontSize: 13 } },
    grid: panels.map(({ grid }) => grid),
    xAxis: panels.map(({ x }, index) => axisOf(x, index, 30)),
    yAxis: panels.map(({ y }, index) => axisOf(y, index, 58)),
    series: panels.flatMap((panel, index) => panel.lines.map((line) => seriesOf(line, panel, index))),
  };
}

function axisOf({ logBase, ...axis }: Axis, gridIndex: number, nameGap: number) {
  return {
    ...axis,
    ...(logBase === undefined ? { type: 'value' as const } : { type: 'log' as const, logBase }),
    gridIndex,
    nameGap,
    nameLocation: 'middle' as const,
    nameMoveOverlap: false,
    nameTextStyle: { color: ink, fontSize: 13 },
    axisLabel: { color: faintInk, fontSize: 12, margin: 11 },
    axisLine: { onZero: false, lineStyle: { color: faintInk } },
    splitLine: { lineStyle: { color: '#e4e7eb' } },
  };
}

function seriesOf({ system, points }: Line, { pauseEnd }: Panel, index: number): LineSeriesOption {
  const { color, symbol, dash } = quorateStyles[system] ?? etcdStyle;
  const series: LineSeriesOption = {
    type: 'line',
    name: labelOf(system),
    xAxisIndex: index,
    yAxisIndex: index,
    data: points.map((point) => [...point]),
    color,
    symbol,
    // etcd's hollow squares lie behind the other symbols and around them, because equal values are common.
    ...(symbol === etcdStyle.symbol ? { symbolSize: 13, z: 2 } : { symbolSize: 9, z: 3 }),
    lineStyle: { width: 2, type: dash },
  };
  if (pauseEnd === undefined) return series;
  return {
    ...series,
    step: 'end',
    symbol: 'none',
    lineStyle: { width: 1 },
    areaStyle: { opacity: 0.3 },
    markArea: {
      data: [[{ xAxis: 0 }, { xAxis: pauseEnd }]],
      itemStyle: { color: pauseColor, opacity: 0.45 },
    },
  };
}
