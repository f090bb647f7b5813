import type { BenchResults } from '../run/result.ts';
import { type Chart, chartsOf } from './charts.ts';
import { readPart } from './page-parts.ts';
import type { Summary } from './summary.ts';
import type { Table } from './tables.ts';

export function formatHtml(summary: Summary, results: BenchResults): string {
  return formatPage('Quorate benchmark', summary, chartsOf(results));
}

/** Formats a page that needs no other file. It follows the light or dark setting of the browser. */
export function formatPage(
  title: string,
  { introduction, table, notes }: Summary,
  charts: readonly Chart[],
): string {
  return `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<meta name="color-scheme" content="light dark">
<title>${escape(title)}</title>
<style>${readPart('uplot.css')}${readPart('report.css')}</style>
<main>
<h1>${escape(title)}</h1>
${introduction.map((line) => `<p>${escape(line)}</p>`).join('\n')}
<div class="table">${formatTable(table)}</div>
${notes.length === 0 ? '' : `<ul>${notes.map((note) => `<li>${escape(note)}</li>`).join('\n')}</ul>`}
<div id="charts"></div>
</main>
<script type="application/json" id="data">${toScriptJson(charts)}</script>
<script>${readPart('uplot.js')}</script>
<script type="module">${readPart('report.js')}</script>
</html>
`;
}

function formatTable({ headings, rows, numbersFrom }: Table): string {
  const line = (tag: 'th' | 'td', cells: readonly string[]): string => {
    const formatted = cells.map((cell, column) => {
      const kind = column < numbersFrom ? '' : ' class="number"';
      return `<${tag}${kind}>${escape(cell)}</${tag}>`;
    });
    return `<tr>${formatted.join('')}</tr>`;
  };
  return `<table>${line('th', headings)}${rows.map((row) => line('td', row)).join('\n')}</table>`;
}

/** JSON that cannot end the script that it is in. */
function toScriptJson(charts: readonly Chart[]): string {
  return JSON.stringify(charts).replaceAll('<', '\\u003c');
}

const entities: Readonly<Record<string, string>> = { '&': '&amp;', '<': '&lt;', '>': '&gt;', '"': '&quot;' };

function escape(text: string): string {
  return text.replaceAll(/[&<>"]/g, (character) => entities[character] ?? character);
}
