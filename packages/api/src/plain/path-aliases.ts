import { Refusal } from './plain-failure.ts';
import type { PlainMessage } from './plain-message.ts';
import { keysPath } from './plain-request.ts';

type Alias = { readonly parameters: readonly string[]; readonly flags: readonly string[] };

/**
 * OpenAPI allows one GET for a path, and no empty parameter in it. So lists and watches also have paths of their own,
 * with the key or the prefix in the query.
 */
const aliases = new Map<string, Alias>([
  ['/kv-list', { parameters: ['prefix', 'limit', 'page'], flags: [] }],
  ['/kv-watch', { parameters: ['key', 'prefix', 'after'], flags: ['watch'] }],
]);

/** Whether `PlainRoutes` answers this path. `path` must not include the query. */
export function isPathOfKeys(path: string): boolean {
  return path.startsWith(keysPath) || aliases.has(path);
}

/** Turns `/kv-list?prefix=a` into `/kv/a?prefix`, and so on. Other requests stay as they are. Throws a Refusal. */
export function withoutAlias(message: PlainMessage): PlainMessage {
  const [path = ''] = message.url.split('?', 1);
  const alias = aliases.get(path);
  if (alias === undefined) return message;
  if (message.method !== 'GET' && message.method !== 'HEAD') {
    const allow = alias.flags.includes('watch') ? 'GET' : 'GET, HEAD';
    throw new Refusal(405, `${path} takes ${allow}; to write a key, use ${keysPath}KEY`, { allow });
  }
  // The values stay encoded, because URLSearchParams would replace the bytes that are not UTF-8.
  const pairs = message.url.slice(path.length + 1).split('&');
  const query = [...alias.flags];
  const targets: Array<readonly [name: string, value: string]> = [];
  for (const pair of pairs.filter((each) => each !== '')) {
    const [name = ''] = pair.split('=', 1);
    if (!alias.parameters.includes(name)) {
      throw new Refusal(400, `${path} has no parameter ${name}; it takes ${alias.parameters.join(', ')}`);
    }
    if (name === 'key' || name === 'prefix') targets.push([name, pair.slice(name.length + 1)]);
    else query.push(pair);
  }
  if (targets.length > 1) throw new Refusal(400, 'give only one key or prefix');
  const [kind, encoded] = targets[0] ?? ['prefix', ''];
  if (kind === 'prefix') query.push('prefix');
  // In a query, a plus is a space, and a question mark needs no encoding.
  const key = encoded.replaceAll('+', '%20').replaceAll('?', '%3F');
  return { ...message, url: `${keysPath}${key}?${query.join('&')}` };
}
