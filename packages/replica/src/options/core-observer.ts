import type { Store } from '@quorate/kv';
import type { Input, Message, Output, RaftCore, SnapshotDescription } from '@quorate/raft';
import type { WriteAheadLog } from '@quorate/storage';

/** Observes a member's core. It must not change its arguments, and must not throw. */
export interface CoreObserver {
  /** The data of the member is open and not changed yet. */
  opened?(log: WriteAheadLog, store: Store): void;
  /** A snapshot will replace the whole log. The core does not exist yet. */
  replacing(snapshot: SnapshotDescription): void;
  /** The core is restored and has not taken a step yet. */
  restored(core: RaftCore): void;
  /** The core has taken a step. Its output was not processed yet. */
  stepped(core: RaftCore, input: Input, output: Output): void;
  /** An invalid message was not passed to the core. `fault` is the reason. */
  refused?(message: Message, fault: string): void;
}
