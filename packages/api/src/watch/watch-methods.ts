import { watchService } from '@quorate/protocol';
import { bidiStream, type Method } from '../method.ts';
import { readsData } from '../rules.ts';
import { type WatchParts, WatchResponder } from './watch-responder.ts';

const { methods } = watchService;

/** etcd's Watch service. It reports new and past changes. */
export const watchMethods: readonly Method<WatchParts>[] = [
  bidiStream({
    rpc: methods.watch,
    ...readsData,
    starting: 'waits-also-in-elections',
    pool: 'streams',
    routes: ['/v3/watch'],
    handle: (parts, requests, context) => new WatchResponder(parts, context).serve(requests),
  }),
];
