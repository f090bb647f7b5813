import { readFileSync } from 'node:fs';

/** The files that become parts of the page. The folder `page` is beside the sources as well as beside the built files. */
const parts = {
  'uplot.css': () => import.meta.resolve('uplot/dist/uPlot.min.css'),
  'uplot.js': () => import.meta.resolve('uplot/dist/uPlot.iife.min.js'),
  'report.css': () => new URL('../../page/report.css', import.meta.url).href,
  'report.js': () => new URL('../../page/report.js', import.meta.url).href,
};

/** The package `quorate` contains the parts instead: see release/inlined-files.ts. */
export function readPart(name: keyof typeof parts): string {
  return readFileSync(new URL(parts[name]()), 'utf8');
}
