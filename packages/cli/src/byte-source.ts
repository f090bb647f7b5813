import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { resolve } from 'node:path';
import type { Bytes } from '@quorate/client';
import { decodeTextFile } from '@quorate/text';
import { usageError } from './cli-error.ts';
import type { Context } from './context.ts';
import { fileError } from './file-error.ts';

type Limit = { readonly maxBytes: number; readonly hint: string };

const valueLimit: Limit = {
  maxBytes: 16 * 1024 ** 2,
  hint: 'No member takes such a value: --max-request-bytes is 1.5 MiB by default, and at most 16 MiB.',
};
/** Enough for the largest write with every byte as \xNN. */
const textLimit: Limit = { maxBytes: 4 * valueLimit.maxBytes, hint: 'Check that it is the right input.' };

export function nameOfSource(path: string): string {
  return path === '-' ? 'standard input' : path;
}

/** Reads a file piece by piece; `-` means standard input. */
export async function* chunksOf(path: string, context: Context): AsyncGenerator<Buffer, void> {
  try {
    yield* path === '-' ? context.stdin : createReadStream(resolve(context.directory, path));
  } catch (cause) {
    throw fileError('cannot read', nameOfSource(path), cause);
  }
}

/** Reads a file to its end, but never beyond the limit, because a pipe or a device tells no size. */
async function readSource(path: string, context: Context, { maxBytes, hint }: Limit): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of chunksOf(path, context)) {
    size += chunk.length;
    if (size > maxBytes)
      throw usageError(`${nameOfSource(path)} is larger than ${maxBytes / 1024 ** 2} MiB`, hint);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

/** Reads a text file to its end; `-` means standard input. Rejects with a usage error if the file is not text, or too large. */
export async function readText(path: string, context: Context, hint?: string): Promise<string> {
  const bytes = await readSource(path, context, textLimit);
  return decodeTextFile(bytes, { refuse: (problem) => usageError(`${nameOfSource(path)} ${problem}`, hint) });
}

/**
 * The bytes of a value: the argument itself, a file, or standard input if the argument is the string `-` or left out.
 * Bytes from standard input are not changed: a line end at the end is kept.
 *
 * Throws a usage error if standard input or a pipe is empty, because that is what a failed program or an unset variable leaves.
 */
export async function readValue(
  argument: Bytes | undefined,
  file: string | undefined,
  context: Context,
): Promise<Bytes> {
  if (file !== undefined && argument !== undefined) throw usageError('give a value or --file, not both');
  if (argument !== undefined && argument !== '-') return argument;
  const source = file ?? '-';
  // The standard input of a script for the shell is the rest of that script.
  if (source === '-' && context.scriptLine !== undefined) {
    throw usageError('no value given', 'Give it as an argument, or with --file FILE.');
  }
  if ((file ?? argument) === undefined && context.stdin.isTTY === true) {
    throw usageError('no value given', 'Give it as an argument, with --file FILE, or through a pipe.');
  }
  const value = await readSource(source, context, valueLimit);
  if (value.length === 0 && (source === '-' || (await stat(resolve(context.directory, source))).isFIFO())) {
    const name = source === '-' ? 'standard input' : `the pipe ${source}`;
    throw usageError(`no value given: ${name} is empty`, 'To store an empty value, give "" as the argument.');
  }
  return value;
}
