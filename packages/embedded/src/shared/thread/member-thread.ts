/** The script of the thread that `thread: true` starts. It shares the directory as a process would, and reports to the program's thread. */
import { once } from 'node:events';
import { clearInterval, setInterval } from 'node:timers';
import { workerData } from 'node:worker_threads';
import { configure } from '../../member-configuration.ts';
import type { OpenMemberOptions } from '../../member-options.ts';
import { Hosting } from '../hosting.ts';
import { SharedDirectory } from '../shared-directory.ts';
import { heartbeatMs } from '../shared-state.ts';
import { cloneError, reviveError } from './cloned-error.ts';
import { ProgramChannel } from './program-channel.ts';
import type { ThreadData, ToThread } from './thread-messages.ts';

const data = workerData as ThreadData;
const channel = new ProgramChannel(data.port, data.counters);
const closing = Promise.withResolvers<void>();
const preparing = new AbortController();
void closing.promise.then(() => preparing.abort());
/** The logins that wait for the password. */
const logins: PromiseWithResolvers<string>[] = [];

data.port.on('message', (message: ToThread) => {
  if (message.kind === 'close') closing.resolve();
  else if (typeof message.password === 'string') logins.shift()?.resolve(message.password);
  else logins.shift()?.reject(reviveError(message.password));
});
// Otherwise Node.js would print each warning from this thread too.
process.removeAllListeners('warning').on('warning', (warning) => {
  if (channel.hasRoom('warn')) channel.send({ kind: 'warning', warning: cloneError(warning) });
});

async function askForPassword(): Promise<string> {
  const login = Promise.withResolvers<string>();
  logins.push(login);
  channel.send({ kind: 'password-wanted' });
  return login.promise;
}

function completeOptions({ options, logger, userName }: ThreadData): OpenMemberOptions {
  return {
    ...options,
    ...(logger !== null && { logger: logger === 'fields' ? channel.logger() : channel.textLogger() }),
    ...(userName !== null && { user: { name: userName, password: askForPassword } }),
  };
}

/** Resolves when the directory has failed, or the program has asked to close it, and the member is closed. */
async function share(directory: SharedDirectory): Promise<void> {
  const { view, configuration } = directory;
  let reported = '';
  const report = (): void => {
    const { state, holder, hasOpened } = view;
    const now = { dataDir: configuration.dataDir, state, holder, trouble: view.trouble(), hasOpened };
    const text = JSON.stringify(now);
    if (text !== reported && !view.hasEnded) channel.send({ kind: 'view', ...now });
    reported = text;
  };
  view.onChange(report);
  void view.ready.then(report);
  // `failed` reports why it has not opened.
  void Promise.allSettled([view.opened]).then(report);
  void view.failed.then((failure) => channel.send({ kind: 'failed', error: cloneError(failure) }));
  const beats = setInterval(() => {
    channel.reportDropped();
    if (channel.hasRoom()) report();
  }, heartbeatMs);
  await Promise.race([closing.promise, once(view.ending, 'abort')]);
  await directory.close().finally(() => clearInterval(beats));
}

async function open(): Promise<SharedDirectory | null> {
  try {
    const options = completeOptions(data);
    const configured = configure(options);
    const hosting = await Hosting.prepare({ ...options, signal: preparing.signal }, configured);
    return SharedDirectory.open(options, { ...configured, dataDir: hosting.dataDir }, hosting);
  } catch (error) {
    channel.send({ kind: 'failed', error: cloneError(error) });
    return null;
  }
}

void open()
  .then(async (directory) => (directory === null ? undefined : share(directory)))
  .then(() => null, cloneError)
  .then((error) => channel.send({ kind: 'closed', error }));
