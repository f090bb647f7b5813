import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/** What says which numbers are taken. */
export type History = {
  /** The numbers in release/released.txt, and of the tags such as `v0.2.0` on other commits than this one. */
  readonly released: readonly string[];
  /** The sections of CHANGELOG.md, from the top. */
  readonly sections: readonly string[];
};

export function readHistory(root: string): History {
  const read = (path: string): string => readFileSync(join(root, path), 'utf8');
  const tags = existsSync(join(root, '.git'))
    ? execFileSync('git', ['tag', '--list', '--no-contains=HEAD', 'v*'], { cwd: root, encoding: 'utf8' })
    : '';
  return {
    released: `${read('release/released.txt')}\n${tags}`.match(/(?<=^v?)\d+\.\d+\.\d+\S*/gm) ?? [],
    sections: read('CHANGELOG.md').match(/(?<=^## )\S+/gm) ?? [],
  };
}

/** Throws unless the next release may have this number. */
export function checkReleaseNumber(version: string, { released, sections }: History): void {
  const taken = released.find((other) => !isLater(version, other));
  if (taken !== undefined) {
    throw new Error(`${taken} is released, so ${version} is not free: give release:prepare a higher number`);
  }
  const [next, ...earlier] = sections;
  if (next !== version) {
    throw new Error(
      `The first section of CHANGELOG.md must be "## ${version}", with what this release contains`,
    );
  }
  const unknown = earlier.find((section) => !released.includes(section));
  if (unknown !== undefined) {
    throw new Error(`The changelog has a release ${unknown}: add it and its commit to release/released.txt`);
  }
}

/** 0.10.0 is later than 0.9.0, and that is later than 0.9.0-rc.1. */
function isLater(version: string, other: string): boolean {
  const key = (text: string): string => (text.includes('-') ? text.replace('-', ' a ') : `${text} b`);
  return key(version).localeCompare(key(other), 'en', { numeric: true }) > 0;
}
