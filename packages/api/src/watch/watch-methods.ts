import { watchService } from '@quorate/protocol';
import { bidiStream, type HandledMethod } from '../method.ts';
import type { Member } from '../member.ts';
import { WatchSession, type WatchSettings } from './watch-session.ts';

/** etcd's Watch service. It reports new and past changes. */
export function watchMethods(member: Member, settings: WatchSettings): readonly HandledMethod[] {
  return [
    bidiStream(watchService.methods.watch, (requests, context) =>
      new WatchSession(member, settings, context).serve(requests),
    ),
  ];
}
