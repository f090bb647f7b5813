/**
 * Formats rows under headings, in columns as wide as their widest cell. Cells may have colours. Columns from the position
 * `numbersFrom` on, and before `numbersEnd`, are aligned to the right.
 */
export function formatTable(
  headings: readonly string[],
  rows: readonly (readonly string[])[],
  numbersFrom = Number.POSITIVE_INFINITY,
  numbersEnd = Number.POSITIVE_INFINITY,
): string {
  const widths = headings.map((heading, column) =>
    Math.max(width(heading), ...rows.map((row) => width(row[column] ?? ''))),
  );
  const line = (cells: readonly string[]): string =>
    cells
      .map((cell, column) => {
        const space = ' '.repeat(Math.max(0, (widths[column] ?? 0) - width(cell)));
        return column < numbersFrom || column >= numbersEnd ? cell + space : space + cell;
      })
      .join('  ')
      .trimEnd();
  return [headings, ...rows].map((cells) => `${line(cells)}\n`).join('');
}

function width(cell: string): number {
  return Array.from(process.getBuiltinModule('node:util').stripVTControlCharacters(cell)).length;
}
