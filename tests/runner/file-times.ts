import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const fileName = 'times.txt';

/** Notes how long a test file took. The processes of a run share `directory`. */
export function noteTime(directory: string, file: string, ms: number): void {
  appendFileSync(join(directory, fileName), `${(ms / 1000).toFixed(1).padStart(7)} s  ${file}\n`);
}

/** A line for each of the files that took longest, the slowest first. */
export function slowestFiles(directory: string, count: number): string[] {
  const path = join(directory, fileName);
  if (!existsSync(path)) return [];
  const lines = readFileSync(path, 'utf8').trimEnd().split('\n');
  return lines.sort((one, other) => Number.parseFloat(other) - Number.parseFloat(one)).slice(0, count);
}
