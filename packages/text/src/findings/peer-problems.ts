/**
 * The phrases in a member's description of why it cannot reach a peer. Members build their messages from them, and
 * `quorate doctor` searches for them to choose its advice. Members of other releases send them too, so never reword one.
 */
export const peerProblemPhrases = {
  otherTimeline: 'has the data of another history',
  waitsToJoin: 'waits to join',
  /** A member runs at the peer URL, but it is another one, or it refuses the caller. */
  answersAt: 'answers at',
  hungUp: 'it hung up',
  clusterSecret: 'cluster secret',
  localClock: 'clock of this host',
} as const;
