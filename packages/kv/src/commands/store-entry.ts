import type { RequestId } from '@quorate/protocol';
import type { CommandOutcome, DecodedCommand } from './command.ts';

/** An entry of the replicated log. `data` is null if it holds no command. */
export type StoreEntry = {
  readonly index: number;
  readonly term: number;
  readonly data: Uint8Array | null;
  /** The result of `decodeCommand(data)`, if the caller already has it. */
  readonly decoded?: DecodedCommand | undefined;
};

/** The result of a command. */
export type ApplyResult = {
  /** The index of the command's log entry. */
  readonly index: number;
  readonly requestId: RequestId | null;
  readonly command: DecodedCommand;
  readonly outcome: CommandOutcome;
  /** The leases that the command has granted, if any. A duplicate of a write has the first outcome, but grants none. */
  readonly grantedLeases?: readonly bigint[];
  /** The leases that the command has ended or emptied, if any. */
  readonly endedLeases?: readonly bigint[];
  /** The emptied leases to which the command has attached a key, if any. The leader must time them again. */
  readonly revivedLeases?: readonly bigint[];
  /**
   * Whether the command emptied too many wall-clock leases to end them at once. Their next lease checkpoints end them.
   */
  readonly leavesEmptyLeases?: boolean;
};
