import { type Mutation, simulate, tests } from './mutation.ts';

const kv = 'packages/kv/src';
const replica = 'packages/replica/src';
const server = 'packages/server/src';
const alarmTests = `${replica}/integrity/alarms.test.ts`;
const corruptionTests = `${replica}/integrity/corruption-check.test.ts`;
const messageTests = `${replica}/driver/message-check.test.ts`;

/** Faults in alarms, quota, the corruption check, repair and backups. */
export const operationsMutations: readonly Mutation[] = [
  {
    name: 'full-member-takes-writes',
    fault: 'a put is executed although a member has no space',
    edits: [
      {
        file: `${kv}/apply/validation.ts`,
        find: "    case 'put':\n    case 'putMany':\n    case 'putWithTtl':\n    case 'leaseGrant':\n      return true;",
        replace:
          "    case 'put':\n      return false;\n    case 'putMany':\n    case 'putWithTtl':\n    case 'leaseGrant':\n      return true;",
      },
    ],
    detectors: [tests(`${kv}/cluster/alarm-table.test.ts`), tests(alarmTests)],
  },
  {
    name: 'alarms-not-restored',
    fault: 'after a restart alarms are forgotten',
    edits: [
      { file: `${kv}/metadata-tables.ts`, find: 'this.alarms, this.versions,', replace: 'this.versions,' },
    ],
    detectors: [tests(`${kv}/cluster/alarm-table.test.ts`), tests(`${kv}/store-model.property.test.ts`)],
  },
  {
    name: 'alarm-never-clears',
    fault: 'the NOSPACE alarm stands although there is room again',
    edits: [
      {
        file: `${replica}/integrity/alarms.ts`,
        find: 'const hasRoom = this.#usedBytes <= this.#quotaBytes * roomAgainRatio;',
        replace: 'const hasRoom = this.#usedBytes < 0;',
      },
    ],
    detectors: [tests(alarmTests)],
  },
  {
    name: 'alarm-outlasts-what-filled-the-store',
    fault:
      'the NOSPACE alarm stands for ever, because the end of sessions and leases never reaches the engine',
    edits: [{ file: `${kv}/store.ts`, find: ' || mayEndAlarm', replace: '' }],
    detectors: [tests(`${kv}/sessions/session-table.test.ts`)],
  },
  {
    name: 'put-overtakes-a-deletion-under-the-alarm',
    fault: 'a put that waits for space is proposed before an earlier deletion of its message',
    edits: [
      {
        file: 'packages/api/src/batch/shared-work.ts',
        find: 'this.flush(); // Below',
        replace: '// Below',
      },
    ],
    detectors: [tests('packages/api/src/batch/shared-work.test.ts')],
  },
  {
    name: 'isolated-member-serves',
    fault: 'a member whose data is wrong goes on answering',
    edits: [
      {
        file: `${replica}/driver/corruption-gate.ts`,
        find: 'if (!this.isUncertain) return;',
        replace: 'if (!this.isUncertain || !this.isUnopposed) return;',
      },
    ],
    detectors: [tests(alarmTests)],
  },
  {
    name: 'checksum-sees-compaction',
    fault: 'the checksum of records depends on how far compaction has got, so that sound members differ',
    edits: [
      {
        file: `${kv}/checksums/record-digest.ts`,
        find: "return isNeeded === true ? 'needed' : 'not-needed';",
        replace: "return isNeeded === undefined ? 'not-needed' : 'needed';",
      },
    ],
    detectors: [tests(`${kv}/checksums/record-digest.test.ts`)],
  },
  {
    name: 'checksum-without-values',
    fault: 'a value that the disk has changed is not found',
    edits: [
      {
        file: `${kv}/checksums/record-digest.ts`,
        find: 'checksum), header), value);',
        replace: 'checksum), header), value.subarray(0, 0));',
      },
    ],
    detectors: [tests(`${kv}/checksums/record-digest.test.ts`), tests(corruptionTests)],
  },
  {
    name: 'half-accuses-the-rest',
    fault: 'members that are no majority are believed when they accuse another one',
    edits: [
      {
        file: `${replica}/integrity/corruption-check.ts`,
        find: 'groups.find((group) => isQuorum(configuration, (id) => group.includes(id)))',
        replace: 'groups.find((group) => group.length > 0)',
      },
    ],
    detectors: [tests(corruptionTests)],
  },
  {
    name: 'accused-member-gives-up',
    fault: 'a member that an alarm names replaces its data, whatever the others have',
    edits: [
      {
        file: `${replica}/integrity/corruption-check.ts`,
        find: 'if (majority?.includes(memberId) === false) {',
        replace: 'if (majority !== undefined && this.#accused !== null) {',
      },
    ],
    detectors: [tests(corruptionTests), simulate(50, '--faults', 'accusation')],
  },
  {
    name: 'one-peer-dismisses',
    fault: 'a member stops because a single other one says that it was removed',
    edits: [
      {
        file: `${replica}/membership/membership.ts`,
        find: 'judges.filter(hasDismissed).length * 2 > judges.length',
        replace: 'judges.some(hasDismissed)',
      },
    ],
    detectors: [tests(`${replica}/membership/membership.test.ts`)],
  },
  {
    name: 'nonsense-reaches-the-core',
    fault: 'messages with terms and indexes that cannot be are given to the core',
    edits: [
      {
        file: `${replica}/driver/message-check.ts`,
        find: 'this.#options.core.findFault(message) ?? this.#faultInCommands(message)',
        replace: 'this.#faultInCommands(message)',
      },
    ],
    detectors: [tests(messageTests)],
  },
  {
    name: 'junk-is-logged',
    fault: 'commands that no state machine can read get into the log',
    edits: [
      {
        file: `${replica}/driver/message-check.ts`,
        find: 'this.#options.core.findFault(message) ?? this.#faultInCommands(message)',
        replace: 'this.#options.core.findFault(message)',
      },
    ],
    detectors: [tests(messageTests)],
  },
  {
    name: 'caller-is-believed',
    fault: 'who says that he is a member is taken for it, though nobody answers where that member is',
    edits: [
      {
        file: `${server}/network/peer/tcp-peer-transport.ts`,
        find: "return 'unconfirmed';",
        replace: 'return null;',
      },
    ],
    detectors: [tests(`${server}/network/peer/tcp-peer-transport.test.ts`)],
  },
  {
    name: 'sick-member-gives-snapshots',
    fault: 'a member whose data is wrong hands it to others as a snapshot',
    edits: [
      {
        file: `${replica}/snapshot/snapshots.ts`,
        find: '    this.#driver.corruptionGate.checkGiving();\n',
        replace: '',
      },
    ],
    detectors: [tests(corruptionTests)],
  },
  {
    name: 'backup-without-its-end',
    fault: 'a backup whose stream broke off is taken for whole',
    edits: [
      {
        file: 'packages/backup/src/snapshot-file/backup-file.ts',
        find: "    decoder.expectEnd();\n    const { header, footer, verifiedBytes } = decoder;\n    if (header === null || footer === null) throw notASnapshot(file, 'it has no end');",
        replace:
          "    const { header, verifiedBytes } = decoder;\n    const footer = decoder.footer ?? { digest: '' };\n    if (header === null) throw notASnapshot(file, 'it has no end');",
      },
    ],
    detectors: [tests(`${server}/lifecycle/backup/backup.test.ts`)],
  },
  {
    name: 'lost-data-unnoticed',
    fault: 'an initial member that lost its data speaks to peers that know that it has run before',
    edits: [
      {
        file: `${server}/network/peer/greeting.ts`,
        find: 'if (!reply.callerHasRun || !own.isUnpublished()) return null;',
        replace: 'if (reply.protocolVersion > 0 || !own.isUnpublished()) return null;',
      },
    ],
    detectors: [tests(`${server}/network/peer/tcp-peer-transport.test.ts`)],
  },
  {
    name: 'lost-data-forgotten',
    fault: 'an initial member takes itself for published before anybody has accepted it',
    edits: [
      {
        file: 'packages/api/src/cluster/mark-published.ts',
        find: '  await member.linearize(call);\n',
        replace: '',
      },
    ],
    detectors: [tests('packages/api/src/cluster/mark-published.test.ts')],
  },
  {
    name: 'learner-says-ready',
    fault: 'a member that is to be a voter says that it is ready while it still refuses clients',
    edits: [
      {
        file: 'packages/api/src/cluster/publication.ts',
        find: '        await this.#promoted();\n',
        replace: '',
      },
    ],
    detectors: [tests(`${server}/api/publication.test.ts`)],
  },
  {
    name: 'undo-overwrites',
    fault: 'an undo overwrites a key that has changed since its preview',
    edits: [
      {
        file: 'packages/client/src/undo/change-writer.ts',
        find: "compare(key, 'modRevision', '=', seenRevision)",
        replace: "compare(key, 'modRevision', '>', -1 - seenRevision)",
      },
    ],
    detectors: [tests('packages/cli/src/command-line/commands/undo.long.test.ts')],
  },
  {
    name: 'undo-after-the-time',
    fault: 'an undo takes a revision after the time asked for, because the clock of a member is behind',
    edits: [
      {
        file: 'packages/cli/src/command-line/undo/member-times.ts',
        find: 'fromMs + behindMs <= atMs',
        replace: 'fromMs <= atMs',
      },
    ],
    detectors: [tests('packages/cli/src/command-line/undo/member-times.test.ts')],
  },
  {
    name: 'retention-believes-a-jump',
    fault: 'a clock that jumps ahead compacts young history',
    edits: [
      {
        file: 'packages/replica/src/history/history-retention.ts',
        find: 'ageMs + uncertaintyMs',
        replace: 'ageMs',
      },
    ],
    detectors: [tests('packages/replica/src/history/history.test.ts')],
  },
  {
    name: 'default-retention-for-old-stores',
    fault: 'an upgraded store loses history that nobody chose to drop',
    edits: [
      {
        file: 'packages/replica/src/version/version-raiser.ts',
        find: 'store.revision === 1',
        replace: 'true',
      },
    ],
    detectors: [tests('packages/replica/src/history/history.test.ts')],
  },
  {
    name: 'marks-by-one-clock',
    fault: 'a leader with a wrong clock stamps the revisions',
    edits: [
      {
        file: 'packages/replica/src/time/legacy/revision-notes.ts',
        find: 'markOffsetMs(measurement)',
        replace: 'measurement.ownMs',
      },
    ],
    detectors: [tests('packages/replica/src/history/history.test.ts')],
  },
];
