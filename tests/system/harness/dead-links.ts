import { existsSync, globSync, readFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';

/** The links in the Markdown files below `directory` that lead to no file in it, or to no heading, as `PAGE: TARGET`. */
export function deadLinks(directory: string): readonly string[] {
  return globSync('**/*.md', { cwd: directory }).flatMap((page) => {
    const file = join(directory, page);
    return targetsOf(file)
      .filter((target) => !/^(?:https?|mailto):/.test(target) && !resolves(directory, file, target))
      .map((target) => `${page}: ${target}`);
  });
}

function resolves(directory: string, page: string, target: string): boolean {
  const [path = '', anchor = ''] = decodeURI(target).split('#');
  const file = path === '' ? page : join(dirname(page), path);
  if (relative(directory, file).startsWith('..') || !existsSync(file)) return false;
  return anchor === '' || anchorsOf(file).has(anchor);
}

function proseOf(file: string): string {
  return readFileSync(file, 'utf8').replace(/^ *```[^]*?^ *```/gm, '');
}

/** Those of inline links, of definitions, and of HTML. */
function targetsOf(file: string): readonly string[] {
  const text = proseOf(file).replace(/`[^`\n]+`/g, 'code');
  const links = text.matchAll(/(?:\]\(|^\[[^\]]+\]: |\b(?:href|src)=")([^)"\s]+)/gm);
  return Array.from(links, ([, target = '']) => target);
}

/** The anchors that GitHub and editors give to the headings. */
function anchorsOf(file: string): ReadonlySet<string> {
  const anchors = new Set<string>();
  for (const [, heading = ''] of proseOf(file).matchAll(/^#+ (.+)$/gm)) {
    const name = heading
      .toLowerCase()
      .replace(/\]\([^)]*\)|[^\p{L}\p{N} _-]/gu, '')
      .replaceAll(' ', '-');
    let anchor = name;
    for (let count = 1; anchors.has(anchor); count += 1) anchor = `${name}-${count}`;
    anchors.add(anchor);
  }
  return anchors;
}
