import { readFileSync } from 'node:fs';
import { join, posix } from 'node:path';

/** The root of the repository. All paths below are relative to it. */
export const root = join(import.meta.dirname, '../..');

/** Folders without pages of the site. */
export const excluded: readonly string[] = ['**/node_modules/**', '**/dist/**', 'quorate-data/**', 'data/**'];

/** The Markdown file behind a page, such as `guides/nodejs.md` for `docs/guides/nodejs.md`: the site has every one of the repository. */
export function pageOf(path: string): string {
  // The README of the repository is the site's index.md, so that of the manual needs another name.
  if (path === 'docs/README.md') return 'manual.md';
  const page = path.replace(/^docs\//, '');
  return posix.join(posix.dirname(page), posix.basename(page).replace(/^README\.md$/, 'index.md'));
}

/** The first heading of a page. */
export function titleOf(path: string): string {
  const title = /^# (.+)$/m.exec(readFileSync(join(root, path), 'utf8'))?.[1];
  if (title === undefined) throw new Error(`${path} has no heading: begin it with "# ..."`);
  return title.replaceAll('`', '');
}
