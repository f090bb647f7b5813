import { type ConsoleFile, consoleFile } from './console-file.ts';
import { type Contents, readFiles } from './read-files.ts';

/** The files by their paths, such as `index.html`. */
export type ConsoleFiles = ReadonlyMap<string, ConsoleFile>;

let served: { readonly contents: Contents; readonly files: Promise<ConsoleFiles> } | null = null;

/** Returns all files of the console. They stay in memory. */
export async function consoleFiles(): Promise<ConsoleFiles> {
  const contents = await readFiles();
  if (served?.contents !== contents) served = { contents, files: describe(contents) };
  return served.files;
}

async function describe(contents: Contents): Promise<ConsoleFiles> {
  const described = [...contents].map(
    async ([name, bytes]) => [name, await consoleFile(name, bytes)] as const,
  );
  return new Map(await Promise.all(described));
}
