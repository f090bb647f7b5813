type Cells = readonly string[];

/** Formats columns as wide as their widest cell. The first two are aligned to the left, the others to the right. */
export function table(header: Cells, rows: readonly Cells[]): string {
  return align(header, rows)
    .map((cells) => cells.join('  ').trimEnd())
    .join('\n');
}

/** Like `table`, in Markdown. */
export function markdownTable(header: Cells, rows: readonly Cells[]): string {
  return align(header, rows)
    .map((cells) => `| ${cells.join(' | ')} |`)
    .join('\n');
}

function align(header: Cells, rows: readonly Cells[]): Cells[] {
  const widths = header.map((_, column) =>
    Math.max(...[header, ...rows].map((row) => row[column]?.length ?? 0)),
  );
  return [header, widths.map((width) => '-'.repeat(width)), ...rows].map((row) =>
    widths.map((width, column) => {
      const cell = row[column] ?? '';
      return column < 2 ? cell.padEnd(width) : cell.padStart(width);
    }),
  );
}
