import { Command, type HistoryStart } from '@quorate/protocol';
import { maySwitchNilext } from './command.ts';

/** The start of a timeline that an encoded command has, or null. It reads only the first bytes of most other commands. */
export function historyStartIn(data: Uint8Array): HistoryStart | null {
  // `maySwitchNilext` is true for every `raiseVersion` command, so it serves as a cheap filter.
  if (!maySwitchNilext(data)) return null;
  const { body } = Command.decode(data);
  return body?.$case === 'raiseVersion' ? (body.raiseVersion.historyStart ?? null) : null;
}
