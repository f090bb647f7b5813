import { useMemo } from 'preact/hooks';
import { type DifferenceLine, differenceOf } from './difference.ts';

type DifferenceViewProps = {
  /** What is compared, such as "Your change". */
  readonly label: string;
  readonly before: Uint8Array;
  readonly after: Uint8Array;
};

const signs = { same: ' ', removed: '−', added: '+' };
const remarks = {
  text: null,
  formatted: 'The JSON is indented here, so that only its content is compared.',
  hex: 'These are not texts, so their bytes are compared.',
};
/** More lines would keep the browser busy. */
const linesMax = 2_000;

/** What is different between two values, line by line. */
export function DifferenceView({ label, before, after }: DifferenceViewProps) {
  const { of, lines } = useMemo(() => differenceOf(before, after), [before, after]);
  if (lines.every(({ kind }) => kind === 'same' || kind === 'skipped')) {
    return <p class="muted">{label}: the value is the same.</p>;
  }
  return (
    <figure class="difference">
      <figcaption>
        {label}. <span class="muted">{remarks[of]}</span>
      </figcaption>
      <pre class="content" tabIndex={0}>
        {lines.slice(0, linesMax).map((line, index) => (
          // Lines have no names, and may come again.
          // oxlint-disable-next-line no-array-index-key -- their indexes are all that tells them apart
          <Line key={index} line={line} />
        ))}
        {lines.length > linesMax && <span class="skipped">{lines.length - linesMax} more lines</span>}
      </pre>
    </figure>
  );
}

function Line({ line }: { readonly line: DifferenceLine }) {
  if (line.kind === 'skipped') return <span class="skipped">{line.count} equal lines</span>;
  const Element = ({ same: 'span', removed: 'del', added: 'ins' } as const)[line.kind];
  return (
    <Element class={line.kind}>
      {signs[line.kind]} {line.text}
    </Element>
  );
}
