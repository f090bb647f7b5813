import { decodeStrictly } from '@quorate/text/printable';
import { parseKubernetes, parseMessage } from './protobuf.ts';

export const valueFormats = ['text', 'json', 'protobuf', 'hex'] as const;
/** A way to show a value. */
export type ValueFormat = (typeof valueFormats)[number];

export const formatNames: Readonly<Record<ValueFormat, string>> = {
  text: 'Text',
  json: 'JSON',
  protobuf: 'Protobuf',
  hex: 'Hex',
};

const control = /[^\P{Cc}\n\r\t]/u;

/** The value as text, or null if it has bytes that no text has. */
export function textOf(value: Uint8Array): string | null {
  const text = decodeStrictly(value);
  return text === null || control.test(text) ? null : text;
}

/** The formats in which a value can be shown, the best one first. */
export function formatsOf(value: Uint8Array): readonly ValueFormat[] {
  const text = textOf(value);
  if (text !== null) return [...(formatJson(text) === null ? [] : (['json'] as const)), 'text', 'hex'];
  const isMessage = parseKubernetes(value) !== null || parseMessage(value) !== null;
  return isMessage ? ['protobuf', 'hex'] : ['hex'];
}

const jsonToken = /"[^"\\]*(?:\\.[^"\\]*)*"|\{\s*\}|\[\s*\]|[{}[\],:]|\s+/g;
/** The indentation of deeper JSON would be many times its size. */
const depthMax = 100;

/** Indents an object or an array, and changes nothing but the space between its tokens. Returns null if the text is neither. */
export function formatJson(text: string): string | null {
  if (!/^\s*[{[]/.test(text) || jsonFault(text) !== null) return null;
  let depth = 0;
  const newLine = (step: number): string => {
    depth += step;
    return `\n${'  '.repeat(Math.min(depth, depthMax))}`;
  };
  return text.replaceAll(jsonToken, (token) => {
    if (token === '{' || token === '[') return token + newLine(1);
    if (token === '}' || token === ']') return newLine(-1) + token;
    if (token === ',') return token + newLine(0);
    if (token === ':') return ': ';
    return token.startsWith('"') ? token : token.replaceAll(/\s/g, '');
  });
}

export function isEqual(one: Uint8Array, other: Uint8Array): boolean {
  return one.length === other.length && one.every((byte, index) => byte === other[index]);
}

/** Says what is wrong with a text that is meant to be JSON, or null. */
export function jsonFault(text: string): string | null {
  try {
    JSON.parse(text);
    return null;
  } catch (error) {
    return (error as Error).message;
  }
}
