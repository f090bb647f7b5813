import { sessionsService } from '@quorate/protocol';
import { unary, type Method } from '../method.ts';
import { changesData, readsData, root } from '../rules.ts';
import { listLimit } from '../calls/list-limit.ts';
import { currentHeader } from '../member.ts';

const { methods } = sessionsService;

/** Quorate's own Sessions service, for client sessions. */
export const sessionMethods: readonly Method[] = [
  unary({
    rpc: methods.open,
    ...changesData,
    routes: ['/v3/quorate/sessions/open'],
    handle: async ({ member }, request, context) => {
      const { id: session, idleMs } = await member.sessions.open(request.idleMs, context);
      return { header: currentHeader(member), session, idleMs };
    },
  }),
  unary({
    rpc: methods.close,
    ...changesData,
    routes: ['/v3/quorate/sessions/close'],
    handle: async ({ member }, { session }, context) => {
      await member.sessions.end(session, context);
      return { header: currentHeader(member) };
    },
  }),
  unary({
    rpc: methods.list,
    ...readsData,
    access: root,
    routes: ['/v3/quorate/sessions/list'],
    handle: async ({ member }, { limit }, context) => {
      await member.linearize(context);
      const { sessions } = member.store;
      const latest = await member.readTurns.run(sessions.latest(listLimit(limit)), context);
      return {
        header: currentHeader(member),
        total: sessions.size,
        sessions: latest.map(({ id: session, ...summary }) => ({ session, ...summary })),
      };
    },
  }),
];
