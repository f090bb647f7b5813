import { TextFileDecoder, type TextFileOptions } from '@quorate/text';

/** The largest write of any member has 16 MiB, and JSON takes up to six characters for a byte. */
const lineMaxLength = 100 * 1024 ** 2;

/** The lines of a text while it arrives, without their ends. Rejects with the error of `refuse`, also for an endless line. */
export async function* linesOf(
  chunks: AsyncIterable<Uint8Array>,
  options: TextFileOptions,
): AsyncGenerator<string, void> {
  const decoder = new TextFileDecoder(options);
  let unfinished = '';
  for await (const chunk of chunks) {
    const lines = decoder.decode(chunk, { stream: true }).split('\n');
    lines[0] = unfinished + lines[0];
    if (lines[0].length > lineMaxLength) throw options.refuse('has a line of more than 100 MiB');
    unfinished = lines.pop() ?? '';
    yield* lines;
  }
  unfinished += decoder.decode(new Uint8Array());
  if (unfinished !== '') yield unfinished;
}
