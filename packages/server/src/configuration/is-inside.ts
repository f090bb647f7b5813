import { lstatSync, readlinkSync, realpathSync } from 'node:fs';
import { basename, dirname, isAbsolute, join, relative, resolve, sep } from 'node:path';
import { codeOf } from '@quorate/protocol/realms';

const linksMax = 40;

/** Whether a path leads to `folder` or below it, after following symbolic links. Neither has to exist yet. */
export function isInside(path: string, folder: string): boolean {
  const way = relative(realPathOf(resolve(folder)), realPathOf(resolve(path)));
  return !isAbsolute(way) && way.split(sep)[0] !== '..';
}

/** Where an absolute path leads once its missing folders have been created. */
function realPathOf(path: string, linksLeft = linksMax): string {
  try {
    return realpathSync.native(path);
  } catch (error) {
    if (dirname(path) === path) return path;
    const parent = realPathOf(dirname(path), linksLeft);
    // A link may point into a data directory that the first start creates. Whoever opens the path reports other errors.
    const isDangling =
      codeOf(error) === 'ENOENT' && lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink() === true;
    if (!isDangling || linksLeft === 0) return join(parent, basename(path));
    return realPathOf(resolve(parent, readlinkSync(path)), linksLeft - 1);
  }
}
