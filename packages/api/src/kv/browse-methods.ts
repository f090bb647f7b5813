import { type SlicedRead, StoreError } from '@quorate/kv';
import { browseService, type ResponseHeader } from '@quorate/protocol';
import type { Call } from '@quorate/replica';
import { unary, type Method } from '../method.ts';
import { readsData } from '../rules.ts';
import type { CallContext } from '../calls/call-context.ts';
import { catchUpBeforeRefusal } from '../catch-up.ts';
import { completeHeader, type Member } from '../member.ts';
import { writeWindow } from './write-window.ts';

const { methods } = browseService;

/** Quorate's own Browse service, which the console calls. Its answers are linearizable. */
export const browseMethods: readonly Method[] = [
  unary({
    rpc: methods.list,
    ...readsData,
    slowness: 'expected',
    routes: ['/v3/quorate/browse/list'],
    handle: ({ member }, request, context) =>
      answer(member, context, ({ author }) => member.store.reads.folders(request, author)),
  }),
  unary({
    rpc: methods.versions,
    ...readsData,
    routes: ['/v3/quorate/browse/versions'],
    handle: ({ member }, request, context) =>
      answer(member, context, ({ author }) => member.store.reads.versions(request, author)),
  }),
  unary({
    rpc: methods.deleted,
    ...readsData,
    slowness: 'expected',
    routes: ['/v3/quorate/browse/deleted'],
    handle: ({ member }, request, context) =>
      answer(member, context, ({ author }) => member.store.reads.deleted(request, author)),
  }),
  unary({
    rpc: methods.usage,
    ...readsData,
    slowness: 'expected',
    routes: ['/v3/quorate/browse/usage'],
    handle: ({ member }, request, context) =>
      answer(member, context, ({ author }) => {
        const { store, revisionTimes, clock } = member;
        const window = writeWindow(revisionTimes.spans(), store.compactedRevision, clock.wallMs());
        return store.reads.usage(request, window, author);
      }),
  }),
  unary({
    rpc: methods.largest,
    ...readsData,
    slowness: 'expected',
    routes: ['/v3/quorate/browse/largest'],
    handle: async ({ member }, _request, context) => {
      await member.linearize(context);
      const rights = member.store.auth.rightsOf(context.untilClientDeadline().author);
      if (!rights.mayRead({ start: '\0', end: null })) throw new StoreError('permission-denied');
      return completeHeader(member, await member.largestPrefixes.read());
    },
  }),
];

async function answer<Response extends { readonly header: ResponseHeader | undefined }>(
  member: Member,
  context: CallContext,
  read: (call: Call) => SlicedRead<Response>,
): Promise<Response> {
  await member.linearize(context);
  const call = context.untilClientDeadline();
  return completeHeader(
    member,
    await catchUpBeforeRefusal(member, call, () => member.readTurns.run(read(call), call)),
  );
}
