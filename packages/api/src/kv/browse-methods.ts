import type { SlicedRead } from '@quorate/kv';
import { browseService, type ResponseHeader } from '@quorate/protocol';
import type { Call } from '@quorate/replica';
import { type HandledMethod, unary } from '../method.ts';
import type { CallContext } from '../calls/call-context.ts';
import { readPermitted } from './kv-reads.ts';
import { completeHeader, type Member } from '../member.ts';

/** Quorate's own Browse service, which the console calls. Its answers are linearizable. */
export function browseMethods(member: Member): readonly HandledMethod[] {
  const { methods } = browseService;
  const { reads } = member.store;
  return [
    unary(methods.list, async (request, context) =>
      answer(member, context, ({ author }) => reads.folders(request, author)),
    ),
    unary(methods.versions, async (request, context) =>
      answer(member, context, ({ author }) => reads.versions(request, author)),
    ),
    unary(methods.deleted, async (request, context) =>
      answer(member, context, ({ author }) => reads.deleted(request, author)),
    ),
  ];
}

async function answer<Response extends { readonly header: ResponseHeader | undefined }>(
  member: Member,
  context: CallContext,
  read: (call: Call) => SlicedRead<Response>,
): Promise<Response> {
  await member.linearize(context);
  const call = context.untilClientDeadline();
  return completeHeader(
    member,
    await readPermitted(member, call, () => member.readTurns.run(read(call), call)),
  );
}
