import { printable } from '@quorate/text/printable';

export function timeText(time: Date): string {
  return time.toISOString().replace(/\.\d+Z$/, 'Z');
}

/** Names and errors come from others, and must not control the terminal. */
export function shown(text: string): string {
  return printable(Buffer.from(text));
}

/** Like `shown`, for a message. It keeps backslashes, because the keys in a message are escaped already. */
export function shownMessage(text: string): string {
  return text.split('\\').map(shown).join('\\');
}

/** JSON that does not control the terminal. `JSON.stringify` escapes only the controls below a space. */
export function jsonText(value: unknown): string {
  return JSON.stringify(value).replaceAll(/[\p{Cc}\p{Cf}]/gu, (character) =>
    character.replaceAll(/./gs, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`),
  );
}
