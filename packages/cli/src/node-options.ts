/** Whether Node.js was started with an option that matches, on its command line or in `NODE_OPTIONS`. */
export function hasNodeOption(pattern: RegExp): boolean {
  return pattern.test([...process.execArgv, process.env['NODE_OPTIONS']].join(' '));
}

/** Keeps SIGUSR1 from opening the debugger of Node.js, which has no login, unless the operator has given an option for it. */
export function keepDebuggerClosed(): void {
  if (process.platform === 'win32' || hasNodeOption(/--inspect|--debug-port/)) return;
  // A listener replaces the handler of Node.js.
  process.on('SIGUSR1', () => undefined);
}
