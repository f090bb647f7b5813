import type { SlicedRead } from '@quorate/kv';
import { browseService, type ResponseHeader } from '@quorate/protocol';
import type { Call } from '@quorate/replica';
import { unary, type Method } from '../method.ts';
import { readsData } from '../rules.ts';
import type { CallContext } from '../calls/call-context.ts';
import { catchUpBeforeRefusal } from '../catch-up.ts';
import { completeHeader, type Member } from '../member.ts';

const { methods } = browseService;

/** Quorate's own Browse service, which the console calls. Its answers are linearizable. */
export const browseMethods: readonly Method[] = [
  unary({
    rpc: methods.list,
    ...readsData,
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
    routes: ['/v3/quorate/browse/deleted'],
    handle: ({ member }, request, context) =>
      answer(member, context, ({ author }) => member.store.reads.deleted(request, author)),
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
