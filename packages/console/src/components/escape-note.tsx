import { Button } from './button.tsx';

type EscapeNoteProps = {
  /** What the user has typed as a key or a prefix. */
  readonly text: string;
  /** What the field began with. The user has not typed its escapes. */
  readonly given?: string;
  /** Gets the text that stands for the literal name. */
  readonly onChange: (text: string) => void;
};

const meanings: Readonly<Record<string, string>> = {
  t: 'a tab',
  n: 'a line feed',
  r: 'a carriage return',
  0: 'a zero byte',
  '\\': 'one backslash',
};

/** Says what is read as an escape in a name such as `DOMAIN\tom`, and offers the literal name. */
export function EscapeNote({ text: whole, given = '', onChange }: EscapeNoteProps) {
  const start = whole.startsWith(given) ? given : '';
  const text = whole.slice(start.length);
  const escapes = [...new Set(text.match(/\\(?:[tnr0\\]|[xX][0-9a-fA-F]{2})/g))];
  const readings = escapes.map((each) => `${each} is read as ${meanings[each.slice(1)] ?? 'one byte'}. `);
  if (!text.includes('\\')) return null;
  return (
    <p role="note">
      <strong>{readings}</strong>
      {text.replaceAll('\\\\', '').includes('\\') && (
        <Button onClick={() => onChange(start + text.replaceAll('\\', '\\\\'))}>
          Keep the backslashes as typed
        </Button>
      )}
    </p>
  );
}
