/** What the client knows about the silence of one member. Times are in the ticks of `Hedger`. */
export class Silence {
  /** The number of overdue attempts. While there is one, new calls prefer other members. */
  overdue = 0;
  /** When the first of them became overdue. */
  sinceTick = 0;
  answeredTick = -1;
  /** Whether another member has answered a request that is overdue here, and this one has answered nothing since. */
  isProven = false;
  /** The race that is finding that out. */
  trial: { readonly isOver: boolean } | null = null;
  /** Called when the silence is proven. They move streams to other members. */
  readonly listeners = new Set<() => void>();
}
