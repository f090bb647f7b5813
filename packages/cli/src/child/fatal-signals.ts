import { hasNodeOption } from '../node-options.ts';

/**
 * The signals, besides the usual ones for a stop, that would end this process and leave its command running. `bin/quorate.js` forwards them.
 * Those of a faulty instruction, such as SIGSEGV, are left out: with a listener, the process would repeat the instruction for ever.
 */
export function fatalSignals(): NodeJS.Signals[] {
  if (process.platform === 'win32') return [];
  const signals: NodeJS.Signals[] = [
    'SIGQUIT',
    'SIGUSR2',
    'SIGALRM',
    'SIGVTALRM',
    'SIGXCPU',
    'SIGABRT',
    'SIGSYS',
  ];
  if (process.platform === 'linux') signals.push('SIGIO', 'SIGPWR', 'SIGSTKFLT');
  // A profiler takes its samples with this signal.
  if (!hasNodeOption(/--(cpu[-_])?prof|--inspect/)) signals.push('SIGPROF');
  // A signal with a listener has another purpose, as with --heapsnapshot-signal.
  return signals.filter((signal) => process.listenerCount(signal) === 0);
}
