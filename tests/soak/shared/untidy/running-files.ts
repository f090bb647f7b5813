import { copyFileSync, mkdirSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';

/** Visits the files and folders below `folder`, except those that a running member deletes meanwhile. */
export function visitFiles(folder: string, visit: (path: string, isFile: boolean) => void): void {
  for (const entry of readdirSync(folder, { withFileTypes: true })) {
    const path = join(folder, entry.name);
    try {
      visit(path, entry.isFile());
      if (entry.isDirectory()) visitFiles(path, visit);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    }
  }
}

/** Copies every file of a running store, as a naive backup does, and discards the copy. In the host, that releases its POSIX locks. */
export function copyDirectory(dataDir: string, copy: string): void {
  mkdirSync(copy);
  visitFiles(dataDir, (path, isFile) => {
    if (isFile) copyFileSync(path, join(copy, encodeURIComponent(path.slice(dataDir.length))));
  });
  rmSync(copy, { recursive: true });
}
