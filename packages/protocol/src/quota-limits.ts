// These numbers decide how commands are executed. To change one, begin a new cluster version.

/** The cluster version from which on there are a reserve and quotas of prefixes. */
export const quotasVersion = 7;
export const quotasMax = 1024;
export const quotaPrefixMaxBytes = 256;

/** The reserve is this part of a limit, and lies above the limit. */
export const reserveRatio = 1 / 16;

/** How many halves of the reserve a write may use. The whole numbers are the values of `TxnRequest.reserve_level`. */
export const reserveLevels = { none: 0, half: 1, threeQuarters: 1.5, whole: 2 } as const;
export type ReserveLevel = (typeof reserveLevels)[keyof typeof reserveLevels];

/** The level that a transaction asks for. A higher number than that of the whole reserve gets no more. */
export function toReserveLevel(requested: number | undefined): ReserveLevel {
  return Math.min(requested ?? reserveLevels.none, reserveLevels.whole) as ReserveLevel;
}

export function highestLevel(...levels: readonly ReserveLevel[]): ReserveLevel {
  return Math.max(...levels) as ReserveLevel;
}

/** What a limit becomes for a write of this level. */
export function limitWithReserve(limit: number, level: ReserveLevel): number {
  return limit + Math.floor((limit * reserveRatio * level) / reserveLevels.whole);
}
