import { assert } from './assert.ts';
import type { Entry } from './entry.ts';
import { type LogIndex, offsetIndex } from './identifiers.ts';
import { extendLog, termAt, truncateLog } from './log.ts';
import { createProgress } from './progress.ts';
import { isJoint, membersOf } from './quorum.ts';
import { configurationOf, type LeaderState, type State } from './state.ts';
import { emit, type Step } from './step.ts';

/** All changes at the end of the log, with their effects on configurations and durability. */

/** Appends entries after the last one. Configurations among them take effect at once. */
export function appendEntries(step: Step, entries: readonly Entry[]): void {
  const { state, pending } = step;
  if (entries.length === 0) {
    return;
  }
  extendLog(state.log, entries);
  if (pending.entries === null) {
    pending.entries = entries.slice();
  } else {
    assert(
      pending.entries.at(-1)?.index === (entries[0]?.index ?? 0) - 1,
      'a step appends contiguous entries',
    );
    for (const entry of entries) {
      pending.entries.push(entry);
    }
  }
  for (const entry of entries) {
    if (entry.kind === 'configuration') {
      state.configurations.push({ index: entry.index, configuration: entry.configuration });
      configurationChanged(step);
    }
  }
}

/** Removes a follower's entries from `from` on, because they conflict with the leader's log (Raft, section 5.3). */
export function removeConflict(step: Step, from: LogIndex): void {
  const { state } = step;
  assert(state.role.kind !== 'leader', 'a leader never overwrites its own log (section 5.3)');
  assert(from > state.commit, 'committed entries are never truncated (section 5.4.3)');
  assert(step.pending.entries === null, 'a step truncates before it appends');
  emit(step, { type: 'suffix-overwritten', from, through: state.log.lastIndex });
  truncateLog(state.log, from);
  forgetDurability(state, offsetIndex(from, -1));
  if ((state.configurations.at(-1)?.index ?? 0) >= from) {
    while ((state.configurations.at(-1)?.index ?? 0) >= from) {
      state.configurations.pop();
    }
    configurationChanged(step);
  }
}

/**
 * Treats nothing after `through` as durable any more: neither entries that were written, nor entries whose write is
 * under way. Otherwise the completion of an old write would make newer entries at the same indexes count as durable.
 */
export function forgetDurability(state: State, through: LogIndex): void {
  const { persistence } = state;
  if (persistence.durableIndex > through) {
    persistence.durableIndex = through;
  }
  for (const batch of persistence.pending) {
    if (batch.lastIndex > through) {
      batch.lastIndex = through;
    }
  }
}

/** Adds and removes a leader's peers according to the configuration in force. */
export function syncPeers(state: State, leader: LeaderState): void {
  const members = membersOf(configurationOf(state));
  for (const id of leader.peers.keys()) {
    if (!members.includes(id)) {
      leader.peers.delete(id);
    }
  }
  for (const id of members) {
    if (id !== state.id && !leader.peers.has(id)) {
      // A new peer counts as active until the next quorum check. Otherwise adding it could depose the leader.
      leader.peers.set(id, createProgress(id, offsetIndex(state.log.lastIndex, 1), true));
    }
  }
}

function configurationChanged(step: Step): void {
  const { state } = step;
  const current = state.configurations.at(-1);
  if (current === undefined) {
    return;
  }
  emit(step, {
    type: 'configuration-changed',
    index: current.index,
    joint: isJoint(current.configuration),
  });
  if (state.role.kind === 'leader') {
    assert(
      termAt(state.log, current.index) === state.term,
      'a leader changes the configuration in its own term',
    );
    syncPeers(state, state.role);
  }
}
