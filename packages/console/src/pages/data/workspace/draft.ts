import type { Entry } from '../store/key-store.ts';
import type { WantedEnd } from '../store/key-writer.ts';
import { hexLines, parseHex } from '../value/hex.ts';
import { isEqual, textOf } from '../value/value-format.ts';

/** How the key is to end: not by itself, with the lease that it has, or after a time. Empty: the user has to choose. */
export type Ending = 'never' | 'lease' | 'time' | '';

/** A value that is being edited. */
export type Draft = {
  /** The entry that was edited. Null: the key did not exist. */
  readonly base: Entry | null;
  readonly form: 'text' | 'hex' | 'file';
  readonly text: string;
  /** What the line ends of `text` stand for. */
  readonly lineEnd: '\n' | '\r\n';
  readonly hex: string;
  /** The value when the form was chosen. It comes back if the user chooses no file. */
  readonly carried: Uint8Array;
  readonly file: { readonly name: string; readonly content: Uint8Array } | null;
  readonly ending: Ending;
  readonly ttlSeconds: number;
};

/** Larger values can only be replaced by a file. */
const hexMaxBytes = 64 * 1024;

export function draftOf(base: Entry | null): Draft {
  const value = base?.value ?? new Uint8Array();
  const text = editableText(value);
  const canBeHex = value.length <= hexMaxBytes;
  return {
    base,
    form: text !== null ? 'text' : canBeHex ? 'hex' : 'file',
    text: text ?? '',
    lineEnd: lineEndOf(value),
    carried: value,
    hex: canBeHex ? hexLines(value) : '',
    file: null,
    ending: endingOf(base),
    ttlSeconds: 3600,
  };
}

function endingOf(entry: Entry | null): Ending {
  return entry === null || entry.lease === null ? 'never' : 'lease';
}

function lineEndOf(value: Uint8Array): Draft['lineEnd'] {
  return value.includes(0x0d) ? '\r\n' : '\n';
}

/** Browsers make all line ends the same in a text that is edited. Returns null if that would change the value. */
function editableText(value: Uint8Array): string | null {
  const text = textOf(value);
  const lines = text?.replaceAll('\r\n', '\n') ?? null;
  const isOneKind = lines === text || lines?.replaceAll('\n', '\r\n') === text;
  return isOneKind && lines?.includes('\r') === false ? lines : null;
}

/** The forms in which the value of the draft can be edited. */
export function formsOf({ base }: Draft): readonly Draft['form'][] {
  const value = base?.value ?? new Uint8Array();
  return [
    ...(editableText(value) === null ? [] : (['text'] as const)),
    ...(value.length > hexMaxBytes ? [] : (['hex'] as const)),
    'file',
  ];
}

/** Takes what was typed so far into another form. Throws an error if that is not possible. */
export function inForm(draft: Draft, form: Draft['form']): Draft {
  const carried = heldValue(draft);
  const next = { ...draft, form, carried, file: null };
  if (form === 'file') return next;
  if (form === 'hex') {
    if (carried.length > hexMaxBytes) throw new Error('the value is too large to be edited in hexadecimal');
    return { ...next, hex: hexLines(carried) };
  }
  const text = editableText(carried);
  if (text === null) throw new Error('these bytes are not text, or have several kinds of line ends');
  return { ...next, text, lineEnd: lineEndOf(carried) };
}

function heldValue(draft: Draft): Uint8Array {
  return draft.form === 'file' && draft.file === null ? draft.carried : valueOf(draft);
}

/** Whether the user would lose something with the draft. */
export function isEdited(draft: Draft): boolean {
  const { base, ending } = draft;
  try {
    return ending !== endingOf(base) || !isEqual(heldValue(draft), base?.value ?? new Uint8Array());
  } catch {
    // Only typing makes digits that cannot be read.
    return true;
  }
}

/**
 * The draft as a change of another entry. Unless the user has chosen how the key ends, it ends as that one does. If the
 * key was to keep its lease and no longer exists, the user has to choose.
 */
export function rebased(draft: Draft, base: Entry | null): Draft {
  if (base === null && draft.ending === 'lease') return { ...draft, base, ending: '' };
  const follows = draft.base !== null && draft.ending === endingOf(draft.base);
  return { ...draft, base, ending: follows || draft.ending === 'lease' ? endingOf(base) : draft.ending };
}

export function endOf({ base, ending, ttlSeconds }: Draft): WantedEnd {
  // An end that stays as it is must not remove a TTL that others set before a forced save.
  if (base !== null && ending === endingOf(base)) return 'lease';
  if (ending === '') throw new Error('choose when the key ends');
  return ending === 'time' ? ttlSeconds : ending;
}

/** The bytes that were typed. Throws an error that says what is wrong. */
export function valueOf({ form, text, lineEnd, hex, file }: Draft): Uint8Array {
  switch (form) {
    case 'text':
      return new TextEncoder().encode(text.replaceAll('\n', lineEnd));
    case 'hex':
      return parseHex(hex);
    case 'file':
      if (file === null) throw new Error('no file was chosen');
      return file.content;
  }
}
