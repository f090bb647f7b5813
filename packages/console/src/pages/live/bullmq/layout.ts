// The console's copy of layout 1 in docs/internals/bullmq-layout.md, because the console may not import the adapters.
import { base64OfText } from '../../../api/json-values.ts';
import { bytesOfKey, type Key } from '../../data/store/key.ts';

export const defaultQueuePrefix = 'bullmq/';
export const layoutVersion = 1;
export const unfinishedCopy = '"unfinished copy" (run copyQueues again)';

/** The folder of each state's index. Like all keys here, it follows the folder of its queue. */
export const indexes = {
  waiting: 'queued/waiting/',
  prioritized: 'queued/prioritized/',
  delayed: 'queued/delayed/',
  active: 'active/',
  'waiting-children': 'waiting-children/',
  completed: 'completed/',
  failed: 'failed/',
} as const;
export type State = keyof typeof indexes;
export const states = Object.keys(indexes) as readonly State[];

export const metaKey = 'meta';
export const clientsFolder = 'clients/';

/** The keys of the job that an index entry names. */
export function keysOfJob(entry: Key): { readonly job: Key; readonly status: Key } {
  const id = lastSegment(entry);
  return { job: `job/${id}`, status: `status/${id}` };
}

/** The key of the job with this id. */
export function jobKey(id: Key): Key {
  return `job/${id.replaceAll('%', '%25').replaceAll('/', '%2F')}`;
}

/** The unescaped text in the last segment of a key, such as the job id of an index entry. */
export function nameIn(key: Key): string {
  const escaped = new TextDecoder('utf-8', { ignoreBOM: true }).decode(bytesOfKey(lastSegment(key)));
  return escaped.replaceAll(/%(?:u([\dA-F]{4})|([\dA-F]{2}))/g, (_, long?: string, short?: string) =>
    String.fromCharCode(Number.parseInt(long ?? short ?? '', 16)),
  );
}

/** The name that the program gave: `mail` for `bull:mail`. */
export function givenName(qualifiedName: string): string {
  return qualifiedName.slice(qualifiedName.lastIndexOf(':') + 1);
}

/** Whether the `name` in a key of `clients/` is that of a `Worker`, and not of a `QueueEvents`. */
export function isWorker(qualifiedName: string, clientName: string): boolean {
  const prefix = qualifiedName.slice(0, qualifiedName.lastIndexOf(':'));
  const unnamed = `${prefix}:${base64OfText(givenName(qualifiedName))}`;
  return clientName === unnamed || clientName.startsWith(`${unnamed}:w:`);
}

function lastSegment(key: Key): Key {
  return key.slice(key.lastIndexOf('/') + 1);
}
