import { styleText } from 'node:util';

/** The fields of a JSON log line that are used here. */
type LogRecord = {
  readonly ts: string;
  readonly level: string;
  readonly msg: string;
  readonly member?: string;
  readonly component?: string;
  readonly err?: { readonly type?: string; readonly message?: string; readonly stack?: string };
};

/** The error types that indicate a bug. Only these errors are printed with their stack. */
const faults: ReadonlySet<string> = new Set([
  'AssertionError',
  'Error',
  'RangeError',
  'ReferenceError',
  'SyntaxError',
  'TypeError',
]);

const colours = { trace: 'gray', debug: 'gray', info: 'cyan', warn: 'yellow', error: 'red' } as const;

/**
 * Converts a JSON log line to a line for people: time, level, member, component and message. Other fields are left out.
 * Returns a line that is not JSON unchanged.
 */
export function prettyLine(jsonLine: string, colour: boolean): string {
  const record = parse(jsonLine);
  if (record === null) return jsonLine;
  const time = record.ts.slice(11, 23);
  const label = record.level.padEnd(5);
  const level =
    colour && isLevel(record.level)
      ? styleText(colours[record.level], label, { validateStream: false })
      : label;
  const who = [record.member, record.component].filter((part) => part !== undefined).join(' ');
  const { err } = record;
  const repeated = err?.message === undefined || record.msg.includes(err.message);
  const reason = repeated ? '' : ` (${err.message})`;
  const stack = err?.stack !== undefined && faults.has(err.type ?? '') ? `\n${err.stack}` : '';
  return `${time} ${level} ${who === '' ? '' : `${who}: `}${record.msg}${reason}${stack}\n`;
}

function parse(line: string): LogRecord | null {
  try {
    const value: unknown = JSON.parse(line);
    if (
      typeof value !== 'object' ||
      value === null ||
      !('msg' in value && 'ts' in value && 'level' in value)
    ) {
      return null;
    }
    return { ...value, msg: String(value.msg), ts: String(value.ts), level: String(value.level) };
  } catch (error) {
    if (error instanceof SyntaxError) return null;
    throw error;
  }
}

function isLevel(level: string): level is keyof typeof colours {
  return Object.hasOwn(colours, level);
}
