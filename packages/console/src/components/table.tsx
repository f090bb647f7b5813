import type { ComponentChildren } from 'preact';

export type Column<Row> = {
  readonly title: string;
  readonly cell: (row: Row) => ComponentChildren;
  /** Numbers are aligned at their ends. */
  readonly isNumber?: boolean;
};

type TableProps<Row> = {
  /** Says what the table lists. Only screen readers show it. */
  readonly caption: string;
  readonly columns: readonly Column<Row>[];
  readonly rows: readonly Row[];
  /** Identifies a row among the others. */
  readonly keyOf: (row: Row) => string;
  /** Shown instead of rows if there are none. */
  readonly empty?: ComponentChildren;
};

/** A table. The first column names the row. On a narrow screen the cells of a row wrap, each below its title. */
export function Table<Row>({ caption, columns, rows, keyOf, empty = 'None' }: TableProps<Row>) {
  return (
    <div class="table" role="region" aria-label={caption} tabIndex={0}>
      <table>
        <caption class="for-screen-readers">{caption}</caption>
        <thead>
          <tr>
            {columns.map(({ title, isNumber }) => (
              <th key={title} scope="col" class={isNumber ? 'number' : ''}>
                {title}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((row) => (
            <tr key={keyOf(row)}>
              {columns.map(({ title, cell, isNumber }, place) => {
                const content = cell(row);
                if (place === 0) return <th key={title} scope="row" children={content} />;
                return (
                  <td key={title} data-title={title} class={isNumber ? 'number' : ''} children={content} />
                );
              })}
            </tr>
          ))}
          {rows.length === 0 && (
            <tr>
              <td colSpan={columns.length} class="muted">
                {empty}
              </td>
            </tr>
          )}
        </tbody>
      </table>
    </div>
  );
}
