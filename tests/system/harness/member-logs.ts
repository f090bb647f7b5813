import { existsSync, readFileSync } from 'node:fs';

/** Enough to show how a member ended or what it waits for, and few enough for a test with many members. */
const linesMax = 40;
const lineLengthMax = 400;

/** By the path of a log: its last lines when its process ended, or null while that runs. */
const logs = new Map<string, string | null>();

/** Remembers the log of a process that starts. Call the result when it has ended, because the test may then remove the file. */
export function followLog(file: string): () => void {
  logs.set(file, null);
  return () => logs.set(file, lastLines(file));
}

/** The last lines of each member that runs, or that has ended since `forgetEndedMembers`. */
export function memberLogs(): string[] {
  return [...logs].map(([file, last]) => `The end of ${file}:\n${last ?? lastLines(file)}`);
}

export function forgetEndedMembers(): void {
  for (const [file, last] of logs) if (last !== null) logs.delete(file);
}

function lastLines(file: string): string {
  if (!existsSync(file)) return 'the test has removed it';
  const lines = readFileSync(file, 'utf8').trimEnd().split('\n').slice(-linesMax);
  return lines.map((line) => line.slice(0, lineLengthMax)).join('\n');
}
