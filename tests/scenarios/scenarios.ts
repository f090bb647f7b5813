/** The replication modes. The first is the default of members. */
export const modes = ['pipelined', 'vanilla', 'nilext'] as const;
export type Mode = (typeof modes)[number];

/** A test, by its file from the root of the repository and its whole name. */
export type ScenarioTest = { readonly file: string; readonly name: string };

export type Scenario = {
  readonly number: number;
  readonly name: string;
  readonly title: string;
  /** The only mode that has this scenario. It runs in this mode, whichever is selected. */
  readonly mode?: Mode;
  /** The scenario passes if all of these pass. Each runs on a new cluster. */
  readonly tests: readonly ScenarioTest[];
};

const system = (file: string, name: string): ScenarioTest => ({ file: `tests/system/${file}.test.ts`, name });

/** docs/getting-started/scenarios.md has the same list. */
export const scenarios: readonly Scenario[] = [
  {
    name: 'leader',
    title: 'The leader is killed, and then a second member',
    tests: [
      system('leader-failure', 'the leader is killed, the client is redirected and the put succeeds'),
      system('leader-failure', 'a client that knows only a follower writes through it to the new leader'),
      system(
        'leader-failure',
        'a second member is killed: puts and linearizable gets fail with "no leader" until one returns',
      ),
    ],
  },
  {
    name: 'catch-up',
    title: 'A killed member returns as a follower',
    tests: [system('follower-failure', 'a leader that comes back is a follower and catches up')],
  },
  {
    name: 'follower',
    title: 'A follower is killed or cut off',
    tests: [
      system(
        'follower-failure',
        'puts and gets work without a killed follower, and its return does not depose the leader',
      ),
      system(
        'follower-failure',
        'puts and gets work while a follower is cut off, and its return does not depose the leader',
      ),
    ],
  },
  {
    name: 'durability',
    title: 'All members are killed, in turn and together',
    tests: [
      system('durability.long', '3 members killed one after the other lose nothing that was acknowledged'),
      system('durability', 'when all members are killed together'),
    ],
  },
  {
    name: 'one-leader',
    title: 'No term has two leaders',
    tests: [system('elections.long', 'never two leaders in a term, and never two votes of a member')],
  },
  {
    name: 'divergent-logs',
    title: 'Members start with divergent logs',
    tests: [system('elections.long', 'divergent uncommitted logs are overwritten')],
  },
  {
    name: 'one-vote',
    title: 'Two candidates ask for the same vote',
    tests: [system('elections.long', 'concurrent vote requests get one vote, also across a crash')],
  },
  {
    name: 'retry',
    title: 'The leader of a write steps down',
    tests: [
      system(
        'exactly-once.long',
        'a write whose leader steps down is retried at the new leader, and takes effect once',
      ),
      system('exactly-once.long', 'increments that are retried while leaders are killed take effect once'),
    ],
  },
  {
    name: 'membership',
    title: 'Members are added and removed under load',
    tests: [
      system(
        'membership.long',
        'every member is replaced, one by one, under load: no write is lost, and no request fails',
      ),
    ],
  },
  {
    name: 'nilext',
    title: 'The leader is killed before it has replicated acknowledged writes',
    mode: 'nilext' as const,
    tests: [
      system(
        'nilext-recovery',
        'a new leader recovers unreplicated writes from the durability logs, in their order',
      ),
    ],
  },
  {
    name: 'slow-disk',
    title: 'Heartbeats and appends reach a follower whose disk is slow',
    tests: [
      system(
        'slow-follower.long',
        'a follower with a slow disk keeps the order, acknowledges only what is stored, and starts no election',
      ),
    ],
  },
].map((scenario, index) => ({ number: index + 1, ...scenario }));
