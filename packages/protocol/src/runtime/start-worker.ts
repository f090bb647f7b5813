/** Starts every thread of Quorate, so that none runs a preload of the program. Browsers load this file, but never call it. */
import type { Worker, WorkerOptions } from 'node:worker_threads';
import { codeOf } from './realms.ts';

/** The flags of Node.js that decide how code is found, and how it connects. */
const essentialFlag =
  /^--(?:conditions=|dns-result-order=|tls-(?:min|max)-|use-system-ca$|preserve-symlinks$|experimental-(?:sqlite$|strip-types$|package-map=))/;

/** The flags of the permission model, of warnings and of diagnosis. Those of V8, such as heap limits, hold for all threads anyway. */
const supervisingFlag =
  /^--(?:permission|allow-(?!natives)|(?:no-|trace-)warnings$|disable-warning=|redirect-warnings=|(?:no|trace|throw|pending)-deprecation$|(?:cpu|heap)-prof(?:$|-)|diagnostic-dir=|heapsnapshot-near-heap-limit=|enable-source-maps$)/;

/** The preloads of Yarn's Plug'n'Play, without which a thread finds no file of a package. */
const yarnFlag = /^--(?:require|import|(?:experimental-)?loader)=(?:.*[\\/])?\.pnp\.(?:c?js|loader\.mjs)$/;

/** Other names of the flags above. Node.js 22 still accepts the older name of the permission model. */
const aliases: Readonly<Record<string, string>> = {
  '-C': '--conditions',
  '-r': '--require',
  '--experimental-permission': '--permission',
};

export type StartOptions = Omit<WorkerOptions, 'env' | 'execArgv'> & {
  /** Variables that the thread gets besides those of the process. */
  readonly variables?: Readonly<Record<string, string>>;
  /** Leaves out the flags of the permission model, of warnings and of diagnosis. Default: false. */
  readonly hasOnlyEssentialFlags?: boolean;
};

/**
 * Like `new Worker`, but the thread runs no `--require`, `--import` or loader of the command line or of NODE_OPTIONS. A preload
 * with a timer would keep the thread from ending, and one that opens a port or a store would do so again.
 */
export function startWorker(script: string | URL, options: StartOptions): Worker {
  const { NODE_OPTIONS: nodeOptions = '', ...inherited } = process.env;
  const env = { ...inherited, ...options.variables };
  const flags = threadFlags(nodeOptions, process.execArgv, options);
  // At `new Worker(script)`, Turbopack would bundle every file of the package, and fail the build of a program that has no thread too.
  const start = (execArgv: string[]): Worker =>
    Reflect.construct(process.getBuiltinModule('node:worker_threads').Worker, [
      script,
      { ...options, env, execArgv },
    ]);
  try {
    return start(flags);
  } catch (error) {
    // In older releases of Node.js, this flag belongs to the whole process.
    if (codeOf(error) !== 'ERR_WORKER_INVALID_EXEC_ARGV') throw error;
    return start(flags.filter((flag) => flag !== '--use-system-ca'));
  }
}

/** The flags of the program that a thread gets, each as one word. Node.js would refuse many of the others in a thread. */
export function threadFlags(
  nodeOptions: string,
  execArgv: readonly string[],
  options: StartOptions,
): string[] {
  const kept = [essentialFlag];
  if (options.hasOnlyEssentialFlags !== true) kept.push(supervisingFlag);
  // A script that is given as text imports no file.
  if (options.eval !== true) kept.push(yarnFlag);
  return [...wordsOf(nodeOptions), ...execArgv]
    .map((word, at, words) => {
      if (!word.startsWith('-')) return '';
      const flag = word.replace(/^[^=]+/, (written) => {
        const name = written.replaceAll('_', '-');
        return aliases[name] ?? name;
      });
      // Node.js takes no word that begins with a dash as a value.
      return words[at + 1]?.startsWith('-') === false ? `${flag}=${words[at + 1]}` : flag;
    })
    .filter((flag) => kept.some((pattern) => pattern.test(flag)));
}

/** Splits as Node.js does: at spaces outside double quotes, inside which a backslash escapes a character. */
function wordsOf(nodeOptions: string): string[] {
  const words = nodeOptions.match(/(?:[^ "]|"(?:\\.|[^"\\])*")+/g) ?? [];
  return words.map((word) =>
    word.replace(/"((?:\\.|[^"\\])*)"/g, (_quoted, text: string) => text.replace(/\\(.)/g, '$1')),
  );
}
