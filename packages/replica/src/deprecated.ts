// Names that earlier releases exported. Programs that use them must keep working.
export {
  /** @deprecated Import it from `@quorate/replica/snapshot-options`. */
  defaultCompactionPolicy,
} from './options/snapshot-options.ts';
export {
  /** @deprecated `PeerCalls` has these limits by default. */
  defaultPeerCallLimits,
  /** @deprecated `PeerCalls` has these limits by default. */
  type PeerCallLimits,
} from './peers/peer-calls.ts';
