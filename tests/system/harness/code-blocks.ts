import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

export type CodeBlock = {
  readonly language: string;
  readonly code: string;
  readonly line: number;
  /** The whole page up to the block. */
  readonly textBefore: string;
};

/** The fenced blocks of a Markdown file, which is named from the root of the repository. */
export function codeBlocksOf(page: string): readonly CodeBlock[] {
  const text = readFileSync(join(import.meta.dirname, '../../..', page), 'utf8');
  return Array.from(text.matchAll(/^( *)```(.*)\n([^]*?)^ *```$/gm), (match) => {
    const [, indent = '', language = '', code = ''] = match;
    const textBefore = text.slice(0, match.index);
    const line = textBefore.split('\n').length;
    return { language, code: code.replaceAll(new RegExp(`^${indent}`, 'gm'), ''), line, textBefore };
  });
}

/** The one block of a page that contains `text`. */
export function codeBlockWith(page: string, text: string): CodeBlock {
  const [found, ...others] = codeBlocksOf(page).filter(({ code }) => code.includes(text));
  assert.ok(found !== undefined, `${page} has no block with "${text}"`);
  assert.equal(others.length, 0, `${page} has several blocks with "${text}": give the test a longer text`);
  return found;
}
