import { sessionsService } from '@quorate/protocol';
import { type HandledMethod, unary } from '../method.ts';
import { listLimit } from '../calls/list-limit.ts';
import { headerAt, type Member } from '../member.ts';

/** Quorate's own Sessions service. */
export function sessionMethods(member: Member): readonly HandledMethod[] {
  const { methods } = sessionsService;
  return [
    unary(methods.open, async (request, context) => {
      const { id: session, idleMs } = await member.sessions.open(request.idleMs, context);
      return { header: headerAt(member, member.store.revision), session, idleMs };
    }),
    unary(methods.close, async ({ session }, context) => {
      await member.sessions.end(session, context);
      return { header: headerAt(member, member.store.revision) };
    }),
    unary(methods.list, async ({ limit }, context) => {
      await member.linearize(context);
      const { sessions } = member.store;
      const latest = await member.readTurns.run(sessions.latest(listLimit(limit)), context);
      return {
        header: headerAt(member, member.store.revision),
        total: sessions.size,
        sessions: latest.map(({ id: session, ...summary }) => ({ session, ...summary })),
      };
    }),
  ];
}
