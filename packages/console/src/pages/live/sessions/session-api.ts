import type { Api } from '../../../api/api.ts';
import { idOf, numberOf } from '../../../api/json-values.ts';
import { method } from '../../../api/method.ts';

/** A session of a client, in which a write that is retried takes effect once. */
export type WriteSession = {
  readonly id: string;
  /** How long no write has used it, and after which time without one it ends. */
  readonly unusedMs: number;
  readonly idleMs: number;
  /** The answers that are kept for retried writes. */
  readonly answers: number;
  readonly answerBytes: number;
};

export type SessionList = { readonly total: number; readonly sessions: readonly WriteSession[] };

type JsonSession = {
  readonly session?: string;
  readonly unused_ms?: string;
  readonly idle_ms?: string;
  readonly answers?: string;
  readonly answer_bytes?: string;
};

const list = method<
  { readonly limit: number },
  { readonly total?: string; readonly sessions?: readonly JsonSession[] }
>('quorate/sessions/list');

/** Reads the sessions that were used last. */
export async function readSessions(api: Api, limit: number, signal?: AbortSignal): Promise<SessionList> {
  const { total, sessions = [] } = await api.call(list, { limit }, signal);
  return {
    total: numberOf(total),
    sessions: sessions.map(({ session, unused_ms, idle_ms, answers, answer_bytes }) => ({
      id: idOf(session),
      unusedMs: numberOf(unused_ms),
      idleMs: numberOf(idle_ms),
      answers: numberOf(answers),
      answerBytes: numberOf(answer_bytes),
    })),
  };
}
