import { parentPort } from 'node:worker_threads';

type Command = (...args: never[]) => unknown;
/** The commands of a program that a `SharingProcess` runs, by name. */
export type CommandTable<Commands> = Record<keyof Commands | 'isHost' | 'close' | 'exit', Command>;
export type Request = { readonly id: number; readonly name: string; readonly args: unknown[] };
export type Answer = { readonly id: number; readonly result?: unknown; readonly error?: object };

/** Runs the commands that this program's `SharingProcess` sends, and answers with their results or errors. */
export function serveCommands(commands: Readonly<Record<string, Command>>): void {
  const answer = async ({ id, name, args }: Request): Promise<Answer> => {
    try {
      return { id, result: await Reflect.apply(commands[name] as Command, commands, args) };
    } catch (error) {
      const { message, code, stack } = error as NodeJS.ErrnoException;
      return { id, error: { message, code, stack } };
    }
  };
  const send = (message: Answer): unknown =>
    parentPort === null ? process.send?.(message) : parentPort.postMessage(message);
  (parentPort ?? process).on('message', (request: Request) => void answer(request).then(send));
}
