import { cpSync, createReadStream, statSync } from 'node:fs';
import { extname, join } from 'node:path';
import type { Plugin } from 'vitepress';
import { root } from './pages.ts';

/** Folders whose files belong to the site as they are, by their place on it. */
const folders: Readonly<Record<string, string>> = {
  '/images/': 'docs/images/',
  '/playground/': 'packages/playground/dist/',
};

/** Files of the repository that pages link to, by their place on the site. */
const linkedSources = new Map<string, string>();

const contentTypes: Readonly<Record<string, string>> = {
  '.css': 'text/css',
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript',
  '.json': 'application/json',
  '.svg': 'image/svg+xml',
  '.txt': 'text/plain; charset=utf-8',
  '.wasm': 'application/wasm',
};

/** The place of a file that is no page. A source is shown as text. */
export function placeOf(file: string): string {
  for (const [place, folder] of Object.entries(folders)) {
    if (file.startsWith(folder)) return `${place}${file.slice(folder.length)}`;
  }
  const place = `/source/${file.replace(/\.txt$/, '')}.txt`;
  linkedSources.set(place, file);
  return place;
}

/** The file at a place, or null if this is a place of VitePress. */
function fileAt(place: string): string | null {
  const folder = Object.keys(folders).find((start) => place.startsWith(start));
  if (folder === undefined) return linkedSources.get(place) ?? null;
  return `${folders[folder]}${place.slice(folder.length)}`;
}

export function copyStaticFiles(outDirectory: string): void {
  for (const [place, path] of [...Object.entries(folders), ...linkedSources]) {
    cpSync(join(root, path), join(outDirectory, place), { recursive: true });
  }
}

/** Serves the files while somebody writes, as a web server does later. */
export function serveStaticFiles(): Plugin {
  return {
    name: 'quorate:static-files',
    configureServer({ middlewares }) {
      middlewares.use((request, response, next) => {
        const place = new URL(request.url ?? '/', 'http://localhost').pathname.replace(/\/$/, '/index.html');
        const path = fileAt(place);
        const file = path === null ? null : join(root, path);
        if (file === null || !statSync(file, { throwIfNoEntry: false })?.isFile()) {
          next();
          return;
        }
        response.setHeader('content-type', contentTypes[extname(place)] ?? 'application/octet-stream');
        createReadStream(file).pipe(response);
      });
    },
  };
}
