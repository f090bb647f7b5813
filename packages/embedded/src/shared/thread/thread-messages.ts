/** What a program's thread and the thread of its member tell each other. Both have the same release. */
import type { MessagePort } from 'node:worker_threads';
import type { Level } from '../../member-logger.ts';
import type { OpenMemberOptions } from '../../member-options.ts';
import type { Trouble } from '../../member-trouble.ts';
import type { HostState } from '../shared-state.ts';
import type { ClonedError } from './cloned-error.ts';

/** The positions in `ThreadData.counters`. */
export const counter = {
  /** How many messages the program's thread has yet to read. */
  unread: 0,
  /** The index of the lowest level that the program's logger takes. */
  lowestLevel: 1,
} as const;

export type ThreadData = {
  readonly port: MessagePort;
  /** In shared memory, so that they also work while the program's thread is blocked. */
  readonly counters: Int32Array;
  /** The options that can be cloned. */
  readonly options: OpenMemberOptions;
  /** Whether the program's logger takes fields, or only text. */
  readonly logger: 'fields' | 'text' | null;
  /** The name of the option `user`. The thread asks for the password, which may come from a function. */
  readonly userName: string | null;
};

export type LogLine = {
  readonly level: Level;
  readonly message: string;
  /** The fields of each call of `child`. */
  readonly bindings: readonly object[];
  readonly fields: object;
  readonly err: ClonedError | null;
};

export type ThreadView = {
  readonly dataDir: string;
  readonly state: HostState | null;
  readonly holder: string;
  readonly trouble: Trouble | null;
  readonly hasOpened: boolean;
};

export type FromThread =
  | ({ readonly kind: 'view' } & ThreadView)
  | ({ readonly kind: 'log' } & LogLine)
  | { readonly kind: 'warning'; readonly warning: ClonedError }
  | { readonly kind: 'password-wanted' }
  | { readonly kind: 'failed'; readonly error: ClonedError }
  /** The last message. The member is closed, and the lock is free. */
  | { readonly kind: 'closed'; readonly error: ClonedError | null };

export type ToThread =
  | { readonly kind: 'close' }
  | { readonly kind: 'password'; readonly password: string | ClonedError };
