import { printable } from '@quorate/protocol/printable';

export function timeText(time: Date): string {
  return time.toISOString().replace(/\.\d+Z$/, 'Z');
}

/** Names and errors come from others, and must not control the terminal. */
export function shown(text: string): string {
  return printable(Buffer.from(text));
}
