import { readFile, stat } from 'node:fs/promises';
import { resolve } from 'node:path';
import type { Bytes } from '@quorate/client';
import { decodeTextFile } from '@quorate/text';
import { CliError, usageError } from './cli-error.ts';
import type { Context, Input } from './context.ts';
import { fileError } from './file-error.ts';

/** The largest input that is read: more than any cluster accepts as a value. */
const inputMaxBytes = 64 * 1024 * 1024;
/** The largest text file. An import is checked in memory before anything is written, as in the console. */
const textMaxBytes = 256 * 1024 ** 2;

/** Reads a stream to its end. */
async function readAll(input: Input): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of input as AsyncIterable<Buffer | string>) {
    const bytes = Buffer.from(chunk as Buffer);
    size += bytes.length;
    if (size > inputMaxBytes) throw new CliError(`the input is larger than ${inputMaxBytes} bytes`);
    chunks.push(bytes);
  }
  return Buffer.concat(chunks);
}

/** Reads a file to its end; `-` means standard input. */
async function readSource(path: string, context: Context): Promise<Buffer> {
  if (path === '-') return readAll(context.stdin);
  try {
    return await readFile(resolve(context.directory, path));
  } catch (cause) {
    throw fileError('cannot read', path, cause);
  }
}

/** Reads a text file to its end; `-` means standard input. Rejects with a usage error if the file is not text. */
export async function readText(path: string, context: Context, hint?: string): Promise<string> {
  const name = path === '-' ? 'standard input' : path;
  const bytes = await readSource(path, context);
  if (bytes.length > textMaxBytes)
    throw usageError(`${name} is larger than 256 MiB`, 'Split it between lines.');
  return decodeTextFile(bytes, { refuse: (problem) => usageError(`${name} ${problem}`, hint) });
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
  const value = await readSource(source, context);
  if (value.length === 0 && (source === '-' || (await stat(resolve(context.directory, source))).isFIFO())) {
    const name = source === '-' ? 'standard input' : `the pipe ${source}`;
    throw usageError(`no value given: ${name} is empty`, 'To store an empty value, give "" as the argument.');
  }
  return value;
}
