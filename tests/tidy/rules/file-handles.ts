import type { Violation } from '../violation.ts';
import type { Workspace } from '../workspace.ts';

const flushOrDisposal = /\.(?:data)?sync\(\)|\busing \w+ = await (?:\w+\.)?open\(/;

/** The library runs under Yarn's Plug'n'Play. So the file handles that it flushes or disposes of come from `openFile`. */
export function fileHandles(workspace: Workspace): Violation[] {
  return workspace.modules.flatMap(({ path, text, kind }) => {
    if (kind !== 'production' || !/^packages\/\w+\/src\//.test(path)) return [];
    // Storage may not import protocol, and has its own way to flush.
    if (path === 'packages/storage/src/node-file-system.ts' || !callsOpen(text)) return [];
    const index = text.split('\n').findIndex((line) => flushOrDisposal.test(line));
    const what = "a file handle of Yarn's Plug'n'Play has no flush and no disposal";
    const remedy = 'open it with openFile of @quorate/protocol/runtime';
    return index < 0 ? [] : [{ path, line: index + 1, what, remedy }];
  });
}

function callsOpen(text: string): boolean {
  const namespace = /^import \* as (\w+) from 'node:fs\/promises'/m.exec(text)?.[1];
  if (namespace !== undefined) return text.includes(`${namespace}.open(`);
  return /^import \{[^}]*\bopen\b[^}]*\} from 'node:fs\/promises'/m.test(text);
}
