import { once } from 'node:events';
import type { styleText } from 'node:util';
import type { Output } from './context.ts';
import { jsonText } from './format/cells.ts';

type Style = Parameters<typeof styleText>[0];

/**
 * Writes a chunk, and waits while the stream's buffer is full, so that large output takes little memory. An error of the stream
 * only ends the wait: `handleLostOutput` reports it, and decides whether the command goes on.
 */
export async function write(output: Output, chunk: string | Uint8Array): Promise<void> {
  if (!output.write(chunk)) await once(output, 'drain').catch(() => undefined);
}

export async function writeJson(output: Output, value: unknown): Promise<void> {
  await write(output, `${jsonText(value)}\n`);
}

/** Colours text if the output is a terminal that shows colours, unless `NO_COLOR` is set. */
export function styled(output: Output, style: Style, text: string): string {
  if (output.isTTY !== true) return text;
  // An import would load much else, on every start.
  return process.getBuiltinModule('node:util').styleText(style, text, { stream: output });
}
