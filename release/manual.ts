import { globSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join, posix } from 'node:path';

/** A block of code, a span of code, or a link or an image with its text and its target. */
const codeOrLink = /^ *```[^]*?^ *```|`[^`\n]+`|!?\[((?:`[^`\n]+`|[^[\]`])*)\]\(([^)\s]+)\)/gm;

/** The files of the package in `directory` that `patterns` name, with paths as links have them. */
function filesOf(directory: string, patterns: readonly string[]): readonly string[] {
  const everything = patterns.flatMap((pattern) => [pattern, `${pattern}/**`]);
  return globSync(everything, { cwd: directory })
    .filter((path) => statSync(join(directory, path)).isFile())
    .map((path) => path.replaceAll('\\', '/'));
}

/** The files that npm packs of the package in `directory`. */
export function packedFiles(directory: string): readonly string[] {
  const { files } = JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8'));
  return filesOf(directory, [...files, 'package.json', 'README.md', 'LICENSE']);
}

/** Copies the pages of the package `quorate`, and the examples and images that go with them, but not its code. */
export function copyManual(root: string, destination: string): void {
  const files = packedFiles(root).filter(
    (path) => !/^(?:bin\/|dist\/|release\/|package\.json$|LICENSE$)/.test(path),
  );
  for (const path of files) {
    mkdirSync(dirname(join(destination, path)), { recursive: true });
    // A copy would have the permissions of the checkout.
    writeFileSync(join(destination, path), readFileSync(join(root, path)));
  }
  removeDeadLinks(destination, files);
}

/**
 * Rewrites the pages among `files`, which are in a copy of the checkout. Of a link to anything but these files and their
 * folders, only the text remains.
 */
export function removeDeadLinks(copy: string, files: readonly string[]): void {
  const isShipped = (path: string): boolean =>
    files.some((file) => file === path || file.startsWith(posix.join(path, '/')));
  for (const page of files.filter((path) => path.endsWith('.md'))) {
    const rewrite = (whole: string, text: string | undefined, target = ''): string => {
      if (text === undefined || /^(?:[a-z]+:|#)/.test(target)) return whole;
      return isShipped(posix.join(posix.dirname(page), decodeURI(target.replace(/#.*/, '')))) ? whole : text;
    };
    writeFileSync(join(copy, page), readFileSync(join(copy, page), 'utf8').replace(codeOrLink, rewrite));
  }
}
